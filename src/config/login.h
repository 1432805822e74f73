#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"

/*
 * Config_login: names and passwords in the settings. Kafka writes them in Java's JAAS syntax, one
 * line for each mechanism of a listener:
 *
 *     listener.name.internal.plain.sasl.jaas.config=org.apache...PlainLoginModule required \
 *         username="node" password="secret" user_node="secret" user_ann="pencil";
 *
 * username and password are what this node logs in with at other nodes. Each user_NAME may log in
 * here with PLAIN. The class in front means nothing to us.
 */
struct config;

enum { CONFIG_MECHANISM_SIZE = 16, CONFIG_USER_SIZE = 256, CONFIG_PASSWORD_SIZE = 1025 };

struct config_login {
    char mechanism[CONFIG_MECHANISM_SIZE]; /* "SCRAM-SHA-256"; "": there is no login */
    char user[CONFIG_USER_SIZE];
    char password[CONFIG_PASSWORD_SIZE];
};

/* With which this node logs in at that listener of another node. */
void config_own_login(const struct config *c, const char *listener, struct config_login *login_out);

/* The password of user_NAME at that listener; false: there is none. */
bool config_plain_password(const struct config *c, const char *listener, const char *user,
                           char password_out[CONFIG_PASSWORD_SIZE]);

/* May clients of that listener log in by that mechanism? */
bool config_has_mechanism(const struct config *c, const char *listener, const char *mechanism);

/*
 * Can a listener with SASL work? `is_for_nodes`: this node has to log in at others there.
 *
 *   E_INVAL  the report says what to set, and quotes no password
 */
NODISCARD enum err config_login_check(const struct config *c, const char *listener,
                                      bool is_for_nodes, struct report *report);
