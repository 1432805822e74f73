#include "sasl/first.h"

#include <string.h>

#include "base/base64.h"
#include "base/parse.h"
#include "config/value.h"

enum field { NAME, PASSWORD, ITERATIONS, SALT, SALTED, FIELDS };

#define FORM "write SCRAM-SHA-256=[name=NAME,password=PASSWORD]"

/* Up to the first of `ends` outside quotes, without blanks and quotes; `*pos` stops at that end. */
static struct slice take(struct slice text, size_t *pos, const char *ends)
{
    size_t from = *pos;
    bool is_quoted = false;
    struct slice word;

    for (; *pos < text.size && (is_quoted || strchr(ends, text.at[*pos]) == NULL); ++*pos)
        is_quoted ^= text.at[*pos] == '"';
    word = config_trim(slice_of(text.at + from, *pos - from));
    if (word.size >= 2 && word.at[0] == '"' && word.at[word.size - 1] == '"')
        return slice_of(word.at + 1, word.size - 2);
    return word;
}

static bool skip(struct slice text, size_t *pos, char c)
{
    bool is_there = *pos < text.size && text.at[*pos] == (uint8_t)c;

    *pos += is_there;
    return is_there;
}

/* "[name=a,password=b]". These return what is wrong, or NULL. */
static const char *fields_read(struct slice text, size_t *pos, struct slice fields[FIELDS])
{
    static const char NAMES[FIELDS][16] = {"name", "password", "iterations", "salt",
                                           "saltedpassword"};

    if (take(text, pos, "[").size > 0 || !skip(text, pos, '['))
        return FORM;
    do {
        struct slice name = take(text, pos, "=]");
        enum field field = NAME;

        while (field < FIELDS && !slice_equal_text(name, NAMES[field]))
            field++;
        if (field == FIELDS || !skip(text, pos, '='))
            return "a field is none of name, password, iterations, salt and saltedpassword: put a "
                   "password with a comma into double quotes";
        fields[field] = take(text, pos, ",]");
    } while (skip(text, pos, ','));
    return skip(text, pos, ']') && take(text, pos, ";").size == 0 ? NULL : FORM;
}

static const char *first_fill(struct sasl_first *first, const struct slice fields[FIELDS])
{
    struct sasl_credential *c = &first->credential;
    uint64_t iterations = SASL_ITERATIONS_MIN;
    size_t size;

    first->user = fields[NAME];
    first->password = fields[PASSWORD];
    if (!sasl_user_is_valid(first->user))
        return "a name has 1 to 255 bytes";
    if (fields[ITERATIONS].at != NULL &&
        (parse_u64(fields[ITERATIONS], &iterations) != E_OK || iterations < SASL_ITERATIONS_MIN ||
         iterations > SASL_ITERATIONS_MAX))
        return "iterations is a number from 4096 to 16384";
    c->iterations = (int32_t)iterations;
    if (fields[SALT].at != NULL &&
        (base64_decode(fields[SALT], c->salt, sizeof(c->salt), &c->salt_size) != E_OK ||
         c->salt_size == 0))
        return "salt is 1 to 256 bytes in base64";
    if (fields[SALTED].at == NULL)
        return first->password.size > 0 ? NULL : "a user needs a password";
    if (first->password.at != NULL || fields[SALT].at == NULL)
        return "saltedpassword goes with salt, and without password";
    if (base64_decode(fields[SALTED], first->salted, sizeof(first->salted), &size) != E_OK ||
        size != sasl_key_size(c->mechanism))
        return "saltedpassword is 32 bytes in base64 for SHA-256, and 64 for SHA-512";
    return NULL;
}

enum err sasl_first_next(struct slice text, size_t *pos, const uint8_t random[SASL_RANDOM_SIZE],
                         struct sasl_first *first_out, struct report *report)
{
    struct slice fields[FIELDS] = {{0}};
    struct sasl_first first = {0};
    enum sasl_mechanism mechanism;
    const char *fault = FORM;

    while (*pos < text.size && strchr("; \t\r\n", text.at[*pos]) != NULL)
        ++*pos;
    if (*pos == text.size)
        return E_NOT_FOUND;
    mechanism = sasl_mechanism_find(take(text, pos, "="));
    if (mechanism != SASL_PLAIN && mechanism != SASL_MECHANISMS && skip(text, pos, '='))
        fault = fields_read(text, pos, fields);
    if (fault == NULL) {
        sasl_credential_init(&first.credential, mechanism, random);
        fault = first_fill(&first, fields);
    }
    if (fault != NULL) {
        report_set(report, "setting sasl.first.users: %s", fault);
        return E_INVAL;
    }
    *first_out = first;
    return E_OK;
}

enum err sasl_first_check(struct slice text, struct report *report)
{
    const uint8_t random[SASL_RANDOM_SIZE] = {0};
    struct sasl_first first;
    size_t pos = 0;
    enum err e = E_OK;

    while (e == E_OK)
        e = sasl_first_next(text, &pos, random, &first, report);
    return e == E_NOT_FOUND ? E_OK : e;
}
