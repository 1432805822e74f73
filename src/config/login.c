#include "config/login.h"

#include <stdio.h>
#include <string.h>

#include "config/config.h"
#include "config/jaas.h"

static const struct mechanism {
    char name[CONFIG_MECHANISM_SIZE];
    enum config_id jaas;
} MECHANISMS[] = {
    {"SCRAM-SHA-512", CONFIG_JAAS_SCRAM_512},
    {"SCRAM-SHA-256", CONFIG_JAAS_SCRAM_256},
    {"PLAIN", CONFIG_JAAS_PLAIN},
};
enum { MECHANISM_COUNT = sizeof(MECHANISMS) / sizeof(MECHANISMS[0]) };

/* NULL: unset. */
static const char *jaas_of(const struct config *c, const char *listener, enum config_id id)
{
    const char *text = config_text_at(c, listener, id);

    if (text == NULL || text[0] == '\0')
        text = config_text_at(c, listener, CONFIG_JAAS);
    return text == NULL || text[0] == '\0' ? NULL : text;
}

/* The setting that says which mechanism nodes use at that listener. */
static enum config_id chosen_by(const struct config *c, const char *listener)
{
    return config_list_has(config_text(c, CONFIG_CONTROLLER_LISTENERS), slice_of_text(listener))
               ? CONFIG_SASL_CONTROLLER_MECHANISM
               : CONFIG_SASL_BROKER_MECHANISM;
}

bool config_has_mechanism(const struct config *c, const char *listener, const char *mechanism)
{
    return config_list_has(config_text_at(c, listener, CONFIG_SASL_MECHANISMS),
                           slice_of_text(mechanism));
}

void config_own_login(const struct config *c, const char *listener, struct config_login *login_out)
{
    const char *chosen = config_text(c, chosen_by(c, listener));

    for (const struct mechanism *m = MECHANISMS; m < MECHANISMS + MECHANISM_COUNT; m++) {
        const char *jaas = jaas_of(c, listener, m->jaas);

        if (chosen != NULL ? strcmp(chosen, m->name) != 0
                           : !config_has_mechanism(c, listener, m->name))
            continue;
        if (config_jaas_find(jaas, "username", login_out->user, sizeof(login_out->user)) &&
            config_jaas_find(jaas, "password", login_out->password, sizeof(login_out->password))) {
            memcpy(login_out->mechanism, m->name, sizeof(m->name));
            return;
        }
    }
    *login_out = (struct config_login){0};
}

bool config_plain_password(const struct config *c, const char *listener, const char *user,
                           char password_out[CONFIG_PASSWORD_SIZE])
{
    char name[sizeof("user_") + CONFIG_USER_SIZE];

    snprintf(name, sizeof(name), "user_%s", user);
    return config_jaas_find(jaas_of(c, listener, CONFIG_JAAS_PLAIN), name, password_out,
                            CONFIG_PASSWORD_SIZE);
}

static bool is_jaas(const char *text)
{
    struct config_jaas_option option;
    size_t pos = 0;
    enum err e = text == NULL ? E_NOT_FOUND : E_OK;

    while (e == E_OK)
        e = config_jaas_next(text, &pos, &option);
    return e == E_NOT_FOUND;
}

enum err config_login_check(const struct config *c, const char *listener, bool is_for_nodes,
                            struct report *report)
{
    struct config_login own;
    bool has_any = false;

    for (const struct mechanism *m = MECHANISMS; m < MECHANISMS + MECHANISM_COUNT; m++) {
        has_any = has_any || config_has_mechanism(c, listener, m->name);
        if (is_jaas(jaas_of(c, listener, m->jaas)))
            continue;
        report_set(report,
                   "listener %s: setting %s is not of the form CLASS required username=\"NAME\" "
                   "password=\"PASSWORD\";",
                   listener, config_entry(m->jaas).name);
        return E_INVAL;
    }
    if (!has_any) {
        report_set(report,
                   "listener %s: setting sasl.enabled.mechanisms names none that dlogd has: PLAIN, "
                   "SCRAM-SHA-256, SCRAM-SHA-512",
                   listener);
        return E_INVAL;
    }
    config_own_login(c, listener, &own);
    if (!is_for_nodes || own.mechanism[0] != '\0')
        return E_OK;
    report_set(report,
               "listener %s: this node has to log in at the others. Set sasl.jaas.config=dlogd "
               "required username=\"NAME\" password=\"PASSWORD\"; and leave %s unset, or set it to "
               "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512",
               listener, config_entry(chosen_by(c, listener)).name);
    return E_INVAL;
}
