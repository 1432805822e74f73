#include "config/explain.h"

#include "unit.h"

static enum err nothing_more(void *ctx, const struct config *c, struct report *report)
{
    return E_OK;
}

static enum err no_start(void *ctx, const struct config *c, struct report *report)
{
    report_set(report, "it is Monday");
    return E_INVAL;
}

static void explains(struct config *c, const char *file,
                     enum err (*more)(void *ctx, const struct config *c, struct report *report),
                     bool is_right, const char *expected)
{
    struct buf out;
    bool starts;

    buf_init(&out, 10000);
    assert_int_equal(
        config_explain(c, slice_of_text(file), &(struct config_more){more, NULL}, &out, &starts),
        E_OK);
    assert_int_equal(buf_append(&out, "", 1), E_OK);
    assert_string_equal((char *)out.at, expected);
    assert_int_equal(starts, is_right);
    buf_release(&out);
    config_free(c);
}

static void each_line_is_told_what_it_does(void **state)
{
    struct config *c = config_new();

    assert_int_equal(config_set_env(c, slice_of_text("DLOG_NUM_PARTITIONS=4"), NULL), E_OK);
    explains(c,
             "# comment\n"
             "num.partitions=1\n"
             "log.retention.hours = 2  \n"
             "log.retention.hours=168\n"
             "broker.id=3\n"
             "num.io.threads=8\n"
             "port=9092\n"
             "create.topic.policy.class.name=x\n"
             "remote.log.storage.system.enable=false\n"
             "ssl.key.password=secret\n"
             "listener.name.a.b.ssl.keystore.password=secret\n"
             "sasl.kerberos.service.name=kafka\n",
             nothing_more, true,
             "      2  taken     num.partitions=1 (the default), but the environment says 4\n"
             "      3  changed   log.retention.hours=2 (default: 168)\n"
             "      4  taken     log.retention.hours=168 (the default), in place of line 3\n"
             "      5  changed   node.id=3 (default: -1)\n"
             "      6  ignored   num.io.threads: it only tunes Kafka\n"
             "      7  obsolete  port: use listeners=PLAINTEXT://host:port\n"
             "      8  not kept  create.topic.policy.class.name: dlogd has no Java classes, so no "
             "policy is asked\n"
             "      9  taken     remote.log.storage.system.enable (off, as it always is here)\n"
             "     10  changed   ssl.key.password=(hidden) (default: unset)\n"
             "     11  changed   ssl.keystore.password=(hidden) for the listener a.b only\n"
             "     12  ignored   sasl.kerberos.service.name: logins are PLAIN and SCRAM, without "
             "Java classes\n"
             "dlogd starts with these settings: 3 taken, 4 changed, 2 ignored, 1 obsolete, 1 not "
             "kept\n");
}

static void every_fault_is_found_at_once(void **state)
{
    explains(config_new(), "shards=65\nrack=C:\\users\nlog.retention.hurs=1\nshards=2\n",
             nothing_more, false,
             "      1  wrong     setting shards: value 65 is not in [1, 64]\n"
             "      2  wrong     broken \\u escape; a backslash itself is written twice\n"
             "      3  wrong     unknown setting 'log.retention.hurs', did you mean "
             "'log.retention.hours'?\n"
             "      4  changed   shards=2 (default: 1)\n"
             "dlogd does not start with these settings: 1 changed, 3 wrong\n");
    explains(config_new(), "disk.warn.percent=96\n", nothing_more, false,
             "      1  changed   disk.warn.percent=96 (default: 80)\n"
             "         wrong     setting disk.warn.percent (96) is more than disk.throttle.percent "
             "(95)\n"
             "dlogd does not start with these settings: 1 changed, 1 wrong\n");
    explains(config_new(), "", no_start, false,
             "         wrong     it is Monday\n"
             "dlogd does not start with these settings: 1 wrong\n");
}

TESTS(test_explain, cmocka_unit_test(each_line_is_told_what_it_does),
      cmocka_unit_test(every_fault_is_found_at_once));
