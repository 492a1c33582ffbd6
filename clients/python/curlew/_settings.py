# SPDX-License-Identifier: Apache-2.0
"""Variables and the token file, as editors, shells and Docker leave them. No message quotes a possible token."""
from __future__ import annotations

import os
import re

from ._errors import Error, make_error

TOKEN_FILE_MAX = 65536
FILE_NAME = r".{1,15}|(/[a-z]{3,}|[.~]+)/.*|.*\.[a-z]{2,6}"  # short, a path, or with an extension


def unwrap(text: str) -> str:
    """Removes a byte order mark, white space and quotes around a value."""
    text = text.removeprefix("\ufeff").strip()
    return text[1:-1].strip() if len(text) > 1 and text[0] == text[-1] and text[0] in "\"'" else text


def lines_of(text: str) -> list[str]:
    """Returns the lines that are neither empty nor a comment."""
    return [line for line in map(unwrap, re.split("[\r\n]", text)) if line and not re.match(r"#|;(\s|\Z)", line)]


def variable(name: str) -> str:
    return unwrap(os.environ.get(name, ""))


def file_variable(name: str, path: str) -> str:
    """Returns NAME=PATH for a message. Omits a value that may be a token or key instead of a file's name."""
    return f"{name}={path}" if re.fullmatch(FILE_NAME, path) else name


def read_token_file(path: str, given: str) -> str:
    def refuse(reason: str) -> Error:
        return make_error("unauthenticated", f"cannot read {file_variable('CURLEW_TOKEN_FILE', given)}: {reason}")

    try:
        with open(path, "rb") as file:
            data = file.read(TOKEN_FILE_MAX + 1)
    except OSError as error:
        raise refuse(f"{error.strerror}; it must name a file that contains the token") from None
    if len(data) > TOKEN_FILE_MAX:
        raise refuse("the file is larger than 64 KiB; name the file that contains the token")
    if b"\0" in data:
        raise refuse("the file is UTF-16 or binary; save it as UTF-8")
    lines = lines_of(data.decode(errors="replace"))
    if not lines:
        raise refuse("the file is empty or has only comments; save the token in it")
    return lines[0]
