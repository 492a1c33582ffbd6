# SPDX-License-Identifier: Apache-2.0
"""Finds the version of libmicrohttpd that the daemon loads. Versions 1.0 and 0.9 have different request parsers."""
import ctypes

get_version = ctypes.CDLL('libmicrohttpd.so.12').MHD_get_version
get_version.restype = ctypes.c_char_p
NEW_PARSER = not get_version().startswith(b'0.')
