#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include <openssl/ssl.h>

/* A socket with or without TLS, for the load and for the server that dlogd is measured against. */
struct stream {
    int fd;
    SSL *ssl; /* NULL: plain */
};

/* Of a client that believes any server, or of a server with that PEM file. Ends the program on
 * error. */
SSL_CTX *stream_context(const char *key_and_certificate);

/* `context` NULL: plain. The handshake happens in the first sends and receives. */
struct stream stream_open(int fd, SSL_CTX *context, bool is_server);
void stream_close(struct stream *s);

/* As send() and recv(). With TLS `flags` count for nothing: the socket blocks or does not. */
ssize_t stream_send(struct stream *s, const void *at, size_t size, int flags);
ssize_t stream_receive(struct stream *s, void *at, size_t size, int flags);
