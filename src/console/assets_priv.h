#pragma once

#include <stddef.h>
#include <stdint.h>

/* The files of web/, compressed by tools/assets.py when the program is built. */
struct console_asset {
    const char *name; /* "app.js" */
    const char *type;
    const uint8_t *gzip;
    size_t size;
};

extern const struct console_asset console_assets[];
extern const size_t console_asset_count;
