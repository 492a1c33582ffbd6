# SPDX-License-Identifier: Apache-2.0
"""What differs between the versions of libmicrohttpd and nghttp2 that the daemon may load."""
import ctypes

get_version = ctypes.CDLL('libmicrohttpd.so.12').MHD_get_version
get_version.restype = ctypes.c_char_p
NEW_PARSER = not get_version().startswith(b'0.')

has_nghttp2 = ctypes.CDLL('libnghttp2.so.14').nghttp2_version
has_nghttp2.restype = ctypes.c_void_p
MAY_END_CONNECTION = bool(has_nghttp2(1 << 16 | 67 << 8))  # at a malformed request, from 1.67 on; RFC 9113, section 5.4, allows it
