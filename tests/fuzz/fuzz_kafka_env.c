/* The variables of Kafka's images, one a line: a refusal has a reason. */
#include "config/kafka_env.h"

#include <string.h>

#include "base/buf.h"
#include "config/config.h"

#include "fuzz.h"

enum { ENTRIES_MAX = 16 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct config *config = config_new();
    char *envp[ENTRIES_MAX + 1] = {0};
    struct report report = {0};
    struct buf text;
    char *rest;
    enum err e;

    buf_init(&text, size + sizeof("KAFKA_"));
    FUZZ_CHECK(config != NULL && buf_printf(&text, "KAFKA_") == E_OK &&
               buf_append(&text, bytes, size) == E_OK && buf_append(&text, "", 1) == E_OK);
    rest = (char *)text.at;
    for (size_t i = 0; i < ENTRIES_MAX; i++)
        envp[i] = strsep(&rest, "\n");
    e = config_set_kafka_env(config, envp, &report);
    if (e == E_OK)
        e = config_complete_as_kafka(config, envp, &report);
    FUZZ_CHECK(e == E_OK || report.text[0] != '\0');
    buf_release(&text);
    config_free(config);
    return 0;
}
