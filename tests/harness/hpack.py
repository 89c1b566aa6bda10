"""Decodes the headers of HTTP/2 (RFC 7541) with libnghttp2, which the server needs as well."""

import ctypes

# These are the flags that nghttp2_hd_inflate_hd2 returns.
BLOCK_ENDED, FIELD_DECODED = 1, 2


class Field(ctypes.Structure):
    """The library's nghttp2_nv."""

    _fields_ = (("name", ctypes.c_void_p), ("value", ctypes.c_void_p),
                ("name_length", ctypes.c_size_t), ("value_length", ctypes.c_size_t),
                ("flags", ctypes.c_uint8))


def decode(blocks):
    """Returns the values by their names. `blocks` has all header blocks of a connection."""
    library = ctypes.CDLL("libnghttp2.so.14")
    library.nghttp2_hd_inflate_hd2.restype = ctypes.c_ssize_t
    inflater = ctypes.c_void_p()
    assert library.nghttp2_hd_inflate_new(ctypes.byref(inflater)) == 0
    fields = {}
    try:
        for block in blocks:
            field, flags, rest = Field(), ctypes.c_int(), block
            while not flags.value & BLOCK_ENDED:
                used = library.nghttp2_hd_inflate_hd2(
                    inflater, ctypes.byref(field), ctypes.byref(flags), rest,
                    ctypes.c_size_t(len(rest)), True)
                assert used >= 0, f"the header block {block!r} is malformed"
                if flags.value & FIELD_DECODED:
                    name = ctypes.string_at(field.name, field.name_length).decode()
                    fields[name] = ctypes.string_at(field.value, field.value_length)
                rest = rest[used:]
            library.nghttp2_hd_inflate_end_headers(inflater)
    finally:
        library.nghttp2_hd_inflate_del(inflater)
    return fields
