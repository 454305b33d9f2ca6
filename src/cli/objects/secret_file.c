/* SPDX-License-Identifier: MIT */
#include "cli/objects/secret_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/file_text.h"
#include "base/text.h"
#include "cli/objects/last_error.h"
#include "cli/objects/settings.h"
#include "cli/text/diagnostics.h"
#include "cli/text/input_file.h"
#include "cli/text/text.h"

constexpr size_t MAX_SECRET_MIB = 1;

char *secret_file_placeholder(const char *option)
{
    return formatted_text("%.*s=" SECRET_PLACEHOLDER, (int)strcspn(option, "="), option);
}

static int read_secret_item(const struct cli *cli, const char *name, const char *path, char **ret)
{
    _cleanup_(buffer_fini) struct buffer contents = {};
    _cleanup_free_ char *text = NULL;
    const int exit_code = input_file_read(cli, path, MAX_SECRET_MIB, &contents);
    if (exit_code != 0)
        return exit_code;
    const int r = file_text_decode(contents.data, contents.size, &text);
    or_exit(r == -ENOMEM ? NULL : &contents);
    size_t length = r == 0 ? strlen(text) : 0;
    if (r < 0 || !text_is_utf8(text, length))
        return cli_usage(cli, "%s is not a text in UTF-8", input_file_name(path));
    size_t kept = 0;
    for (size_t i = 0; i < length; i++) /* Windows line ends would stay in the items of a list */
        if (text[i] != '\r' || (text[i + 1] != '\n' && text[i + 1] != '\0'))
            text[kept++] = text[i];
    length = kept - (kept > 0 && text[kept - 1] == '\n');
    if (length == 0) /* a failed download leaves such a file, and so does echo "$UNSET" */
        return cli_usage(cli, "%s is empty; to remove the secret, write %s= instead",
                         input_file_name(path), name);
    *ret = formatted_text("%s=%.*s", name, (int)length, text);
    return 0;
}

int secret_file_read(struct known_types *types, const char *type, bool is_common,
                     const char *option, char **ret_item)
{
    struct cli *cli = types->cli;
    _cleanup_free_ char *name = or_exit(strndup(option, strcspn(option, "=")));
    const bool is_withheld = !is_common && known_type_withholds(types, type, name);
    if (types->error) {
        SetLastError(types->error);
        return cli_last_error(cli, "cannot use type", type);
    }
    if (!is_withheld)
        return cli_usage(cli,
                         "--secret-file is only for secrets and command lines, and read-only "
                         "users can see '%s'",
                         name);
    if (!types->is_reader || !cli->request.is_dry_run)
        return read_secret_item(cli, name, option + strlen(name) + 1, ret_item);
    *ret_item = secret_file_placeholder(option);
    return 0;
}
