#include "stream.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/err.h>

SSL_CTX *stream_context(const char *key_and_certificate)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());

    if (context == NULL ||
        (key_and_certificate != NULL &&
         (SSL_CTX_use_certificate_chain_file(context, key_and_certificate) != 1 ||
          SSL_CTX_use_PrivateKey_file(context, key_and_certificate, SSL_FILETYPE_PEM) != 1))) {
        ERR_print_errors_fp(stderr);
        _exit(1);
    }
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE);
    SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256"); /* the same for both servers */
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_default_read_buffer_len(context, 256 << 10);
    return context;
}

struct stream stream_open(int fd, SSL_CTX *context, bool is_server)
{
    struct stream s = {.fd = fd, .ssl = context == NULL ? NULL : SSL_new(context)};

    if (context == NULL)
        return s;
    if (s.ssl == NULL || SSL_set_fd(s.ssl, fd) != 1) {
        ERR_print_errors_fp(stderr);
        _exit(1);
    }
    if (is_server)
        SSL_set_accept_state(s.ssl);
    else
        SSL_set_connect_state(s.ssl);
    return s;
}

void stream_close(struct stream *s)
{
    SSL_free(s->ssl);
    close(s->fd);
}

static ssize_t failure(const struct stream *s)
{
    int error = SSL_get_error(s->ssl, 0);

    errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EIO;
    ERR_clear_error();
    return -1;
}

ssize_t stream_send(struct stream *s, const void *at, size_t size, int flags)
{
    size_t count;

    if (s->ssl == NULL)
        return send(s->fd, at, size, MSG_NOSIGNAL | flags);
    return SSL_write_ex(s->ssl, at, size, &count) == 1 ? (ssize_t)count : failure(s);
}

ssize_t stream_receive(struct stream *s, void *at, size_t size, int flags)
{
    size_t done = 0;
    size_t count;

    if (s->ssl == NULL)
        return recv(s->fd, at, size, flags);
    /* All that OpenSSL has read ahead: epoll would not tell of it. */
    do {
        if (SSL_read_ex(s->ssl, (char *)at + done, size - done, &count) != 1)
            return failure(s) < 0 && done > 0 ? (ssize_t)done : -1;
        done += count;
    } while (done < size && SSL_has_pending(s->ssl));
    return (ssize_t)done;
}
