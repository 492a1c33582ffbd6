# SPDX-License-Identifier: Apache-2.0
"""Reads a reply in HTTP/1.1. http.client would give the headers to a parser for mail, which is slower than all the rest
of a call."""
from __future__ import annotations

import io
import re
from typing import Iterator

REPLY_MAX = 64 << 20  # the most bytes in a body, or in one line of a stream
LINE_MAX = 65536  # outside the body
HEADERS_MAX = 100
PIECE_BYTES = 65536
CUT = "the reply is cut short"
STATUS_LINE = re.compile(r"HTTP/1\.([0-9]) +([1-9][0-9][0-9])\s")
CHUNK_LINE = re.compile(r"([0-9a-fA-F]{1,16})[\s;]")


class Reply:
    """Has read the head, and leaves the body to `read` or `lines`. A reply that is cut or malformed raises OSError."""

    def __init__(self, source: io.BufferedReader):
        self._source = source
        while True:
            line = self._line()
            if not (first := STATUS_LINE.match(line)):
                raise OSError(f"the reply is not HTTP: {line!r:.70}")
            self.status, self.headers = int(first[2]), self._fields()
            if self.status >= 200:  # a proxy may send interim replies
                break
        self._is_chunked = self.headers.get("transfer-encoding", "").lower() == "chunked"
        self._length: int | None = None
        if self.status in (204, 304):
            self._is_chunked, self._length = False, 0
        elif not self._is_chunked and (length := self.headers.get("content-length", "")).isdecimal():
            self._length = int(length)
        connection = self.headers.get("connection", "").lower()
        is_kept = "keep-alive" in connection if first[1] == "0" else "close" not in connection
        self.will_close = not is_kept or self._length is None and not self._is_chunked

    def _line(self) -> str:
        line = self._source.readline(LINE_MAX)
        if not line.endswith(b"\n"):
            raise OSError(CUT if len(line) < LINE_MAX else "a line is too long")
        return line.decode("latin-1")

    def _fields(self) -> dict[str, str]:
        """Reads up to an empty line. The names are in lower case. Of several fields with one name, the first counts."""
        fields: dict[str, str] = {}
        for _ in range(HEADERS_MAX):
            if (line := self._line()) in ("\r\n", "\n"):
                return fields
            name, _colon, value = line.partition(":")
            fields.setdefault(name.lower(), value.strip())
        raise OSError("the reply has too many headers")

    def read(self) -> bytes:
        """Returns the whole body. One with a known length is received in its final place."""
        if self._length is None:
            body = io.BytesIO()
            for piece in self._pieces():
                if body.tell() + len(piece) > REPLY_MAX:
                    raise OSError("the reply is too long")
                body.write(piece)
            return body.getvalue()
        if self._length > REPLY_MAX:
            raise OSError("the reply is too long")
        if len(whole := self._source.read(self._length)) < self._length:
            raise OSError(CUT)
        return whole

    def lines(self) -> Iterator[bytes]:
        """Yields each line of the body as soon as it has arrived, and drops a last one that has no end."""
        begun = bytearray()
        for piece in self._pieces():
            *lines, rest = piece.split(b"\n")
            if lines:
                lines[0], begun = b"".join((begun, lines[0])), bytearray()
                yield from lines
            begun += rest
            if len(begun) > REPLY_MAX:
                raise OSError("a line is too long")

    def _pieces(self) -> Iterator[bytes]:
        if self._is_chunked:
            while size := self._chunk_size():
                yield from self._exactly(size)
                if self._line().strip():
                    raise OSError("a chunk is longer than announced")
            self._fields()
        elif self._length is not None:
            yield from self._exactly(self._length)
        else:
            yield from iter(lambda: self._source.read1(PIECE_BYTES), b"")

    def _chunk_size(self) -> int:
        if not (found := CHUNK_LINE.match(self._line())):
            raise OSError("a chunk has no size")
        return int(found[1], 16)

    def _exactly(self, size: int) -> Iterator[bytes]:
        while size:
            if not (piece := self._source.read1(min(size, PIECE_BYTES))):
                raise OSError(CUT)
            size -= len(piece)
            yield piece
