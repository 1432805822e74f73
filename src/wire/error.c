#include "wire/error.h"

const char *wire_error_name(int16_t code)
{
    switch (code) {
#define X(name, code, text) \
    case code:              \
        return #name;
        WIRE_ERROR_MAP(X)
#undef X
    default:
        return "UNKNOWN";
    }
}

const char *wire_error_text(int16_t code)
{
    switch (code) {
#define X(name, code, text) \
    case code:              \
        return text;
        WIRE_ERROR_MAP(X)
#undef X
    default:
        return "an error code that this build does not know";
    }
}
