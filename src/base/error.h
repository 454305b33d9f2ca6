/* SPDX-License-Identifier: MIT */
#ifndef BASE_ERROR_H
#define BASE_ERROR_H

#include <stdint.h>

/* Internal functions return 0 or -errno; the API and the wire protocol use Win32 error codes.
 * error_codes.def lists all Win32 codes that we return, with name, number and message. */

#define ERROR_CODE(name, number, message) ERR_##name = (number),
enum win32_error {
#include "base/error_codes.def"
};
#undef ERROR_CODE

const char *error_sentence(uint32_t code); /* one sentence, or NULL if the code is unknown */
/* Returns the code for an error after a part of the operation was carried out: codes that promise
 * that nothing was changed become RPC_S_CALL_FAILED. */
uint32_t error_once_begun(uint32_t code);
uint32_t error_from_errno(int error); /* takes errno or -errno */

#endif
