"""The two wire types of Protocol Buffers that etcd's messages use: varints and byte strings."""


def encode(fields: dict[int, int | bytes]) -> bytes:
    """Takes values by field number. To repeat a field, join several results."""
    return b"".join(
        _varint(number << 3) + _varint(value) if isinstance(value, int)
        else _varint(number << 3 | 2) + _varint(len(value)) + value
        for number, value in fields.items())


class Message:
    """A decoded message. A missing field is zero or empty."""

    def __init__(self, data: bytes) -> None:
        self._integers: dict[int, int] = {}
        self._strings: dict[int, list[bytes]] = {}
        offset = 0
        while offset < len(data):
            tag, offset = _read_varint(data, offset)
            value, offset = _read_varint(data, offset)
            if tag & 7 == 0:
                self._integers[tag >> 3] = value
            else:
                self._strings.setdefault(tag >> 3, []).append(data[offset:offset + value])
                offset += value

    def integer(self, number: int) -> int:
        return self._integers.get(number, 0)

    def string(self, number: int) -> bytes:
        return self._strings.get(number, [b""])[-1]

    def message(self, number: int) -> "Message":
        return Message(self.string(number))

    def messages(self, number: int) -> list["Message"]:
        return [Message(data) for data in self._strings.get(number, [])]


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + _varint(value >> 7)


def _read_varint(data: bytes, offset: int) -> tuple[int, int]:
    value = shift = 0
    while data[offset] >= 128:
        value |= (data[offset] & 127) << shift
        offset, shift = offset + 1, shift + 7
    return value | data[offset] << shift, offset + 1
