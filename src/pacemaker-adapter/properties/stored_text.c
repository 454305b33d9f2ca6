/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/properties/stored_text.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

/* An encoded string is this prefix, and then the original with the escapes of a URI. */
#define ENCODED "clusapi-encoded:"
/* Linux starts no program with a longer environment variable. */
#define MAX_VARIABLE_SIZE 131072

/* Returns whether all nodes have Pacemaker 2.1.8 or newer. The feature set of a CIB is that of the
 * oldest node. */
static bool keeps_all_of_xml(const xmlNode *cib)
{
    const char *features = cib_attribute(cib, "crm_feature_set");
    return features && strverscmp(features, "3.19.5") >= 0;
}

const char *stored_text_flaw(const xmlNode *cib, const char *text)
{
    const bool is_old = !keeps_all_of_xml(cib);
    bool is_ascii = true;
    for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
        const bool is_spacing = strchr("\t\n\r", *c);
        if (is_spacing && is_old)
            return "a line break or a tab, which Pacemaker before 2.1.8 replaces";
        if ((*c < ' ' && !is_spacing) || (*c == 0x7f && is_old))
            return "a control character, which Pacemaker cannot store";
        if (is_old && !is_ascii && strchr("&<\"", *c))
            return "&, < or \" after a character that is not ASCII, which Pacemaker before 2.1.8 "
                   "cannot store";
        is_ascii = is_ascii && *c < 0x80;
    }
    if (strstr(text, "\xef\xbf\xbe") || strstr(text, "\xef\xbf\xbf"))
        return "U+FFFE or U+FFFF, which Pacemaker cannot store";
    if (is_old && (g_str_has_prefix(text, "value++") || g_str_has_prefix(text, "value+=")))
        return "value++ or value+= at its start, which Pacemaker before 2.1.8 turns into a number";
    return NULL;
}

/* Pacemaker passes parameters as the attributes of an XML element, beside its own. A name may begin
 * with a digit nevertheless. */
const char *stored_parameter_flaw(const char *name, const char *value)
{
    g_autofree char *xml_name = g_strconcat(g_ascii_isdigit(*name) ? "_" : "", name, NULL);
    if (xmlValidateNCName((const xmlChar *)xml_name, 0) != 0)
        return "its name may have only letters, digits and '_', and after the first one also '-' "
               "and '.'";
    if (strcmp(name, "xmlns") == 0 || strcmp(name, "crm_feature_set") == 0 ||
        g_str_has_prefix(name, "CRM_meta_"))
        return "Pacemaker uses this name itself";
    if (g_ascii_strcasecmp(value, "#default") == 0)
        return "Pacemaker treats the value #default as unset; unset it instead";
    if (sizeof("OCF_RESKEY_=") + strlen(name) + strlen(value) > MAX_VARIABLE_SIZE)
        return "its name and value must be shorter than 128 KiB";
    return NULL;
}

/* crmsh quotes a value without escaping its backslashes. If one then precedes a quote, each
 * "crm configure" fails. */
static bool breaks_crmsh(const char *text)
{
    return g_str_has_suffix(text, "\\") || strstr(text, "\\\"");
}

char *stored_text_encode(const xmlNode *cib, const char *text)
{
    if (!stored_text_flaw(cib, text) && !breaks_crmsh(text) && !g_str_has_prefix(text, ENCODED))
        return g_strdup(text);
    g_autofree char *escaped = g_uri_escape_string(text, " ", FALSE);
    return g_strconcat(ENCODED, escaped, NULL);
}

char *stored_text_decode(const char *stored)
{
    char *text = stored && g_str_has_prefix(stored, ENCODED)
                     ? g_uri_unescape_string(stored + strlen(ENCODED), NULL)
                     : NULL;
    if (text && g_utf8_validate(text, -1, NULL))
        return text;
    g_free(text);
    return g_strdup(stored ? stored : "");
}
