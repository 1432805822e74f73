/*
 * Lines of `dlog log import`: any text. A record that was made of one is written as `dlog log
 * export` does it, and that line makes the same record.
 */
#include "cli/cli_line_record.h"

#include "cli/cli_log.h"

#include "fuzz.h"

enum { LIMIT = 1 << 22, NOW_MS = 1000 };

static bool is_same(struct slice a, struct slice b)
{
    return (a.at == NULL) == (b.at == NULL) && slice_equal(a, b);
}

/* The record of `draft` as a line; false: no batch can hold it. */
static bool write_line(const struct record_draft *draft, struct buf *line)
{
    const struct batch_options options = batch_options_init(0);
    struct jsonw json = jsonw_init(line);
    struct batch_builder builder;
    struct record_view view;
    struct record_iter it;
    struct buf batch;
    bool is_held;

    buf_init(&batch, LIMIT);
    batch_builder_init(&builder, &options);
    is_held = batch_builder_add(&builder, draft) == E_OK;
    if (is_held) {
        FUZZ_CHECK(batch_builder_finish(&builder, &batch) == E_OK);
        FUZZ_CHECK(record_iter_init(&it, buf_slice(&batch), NULL) == E_OK);
        FUZZ_CHECK(record_iter_next(&it, &view));
        jsonw_open(&json, '{');
        cli_log_record_json(&json, &view);
        jsonw_close(&json, '}');
        FUZZ_CHECK(jsonw_done(&json) == E_OK);
    }
    batch_builder_release(&builder);
    buf_release(&batch);
    return is_held;
}

static void check_again(const struct record_draft *draft, struct slice line)
{
    struct cli_line_record record;
    struct record_draft again;
    struct report report = {0};

    cli_line_record_init(&record);
    FUZZ_CHECK(cli_line_record_parse(&record, line, 0, &again, &report) == E_OK);
    FUZZ_CHECK(again.timestamp_ms == draft->timestamp_ms);
    FUZZ_CHECK(is_same(again.key, draft->key) && is_same(again.value, draft->value));
    FUZZ_CHECK(again.header_count == draft->header_count);
    for (int32_t i = 0; i < again.header_count; i++) {
        FUZZ_CHECK(is_same(again.headers[i].key, draft->headers[i].key));
        FUZZ_CHECK(is_same(again.headers[i].value, draft->headers[i].value));
    }
    cli_line_record_release(&record);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct cli_line_record record;
    struct record_draft draft;
    struct report report = {0};
    struct buf line;

    cli_line_record_init(&record);
    buf_init(&line, LIMIT);
    if (cli_line_record_parse(&record, slice_of(bytes, size), NOW_MS, &draft, &report) != E_OK)
        FUZZ_CHECK(report.text[0] != 0);
    else if (write_line(&draft, &line))
        check_again(&draft, buf_slice(&line));
    buf_release(&line);
    cli_line_record_release(&record);
    return 0;
}
