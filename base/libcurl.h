// SPDX-License-Identifier: Apache-2.0
// The policy that both users of libcurl share. It is inline, so that base/ needs no libcurl.
#pragma once

#include <curl/curl.h>
#include <string.h>

// Without this header, a server or proxy may compress. With it, libcurl unpacks if one still does.
static inline void libcurl_ask_for_plain_bodies(CURL *curl)
{
    curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "identity");
}

// Without the second option, libcurl also trusts the system's directory of authorities.
static inline void libcurl_trust_only(CURL *curl, const char *authority)
{
    curl_easy_setopt(curl, CURLOPT_CAINFO, authority);
    curl_easy_setopt(curl, CURLOPT_CAPATH, (const char *)NULL);
}

// Returns a substitute for a text of CURLOPT_ERRORBUFFER that quotes the proxy's URL with its
// password. Returns any other text as it is.
static inline const char *libcurl_safe_error(const char *text)
{
    static const char invalid[] = "Unsupported proxy";

    return strncmp(text, invalid, strlen(invalid)) == 0
               ? "the proxy's URL is not valid; write it as http://HOST:PORT"
               : text;
}
