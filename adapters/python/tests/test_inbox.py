"""The messages of the host are the same however the pipe cuts them."""
import os

import pytest
from gostorm.protocol.inbox import Inbox

FRAMES = ['{"first":1,"batch":[["__heartbeat"]]}', '{"tuple":\n["é"]\n}', '{"first":2,"batch":[["end"]]}']


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_a_message_is_there_when_its_last_byte_is(line_end):
    data = "".join(f"{frame}\nend\n" for frame in FRAMES).replace("\n", line_end).encode()
    terminator = f"{line_end}end{line_end}".encode()
    for size in range(1, len(data) + 1):
        reading, writing = os.pipe()
        inbox = Inbox(reading, pytest.fail, pytest.fail)
        for end in range(size, len(data) + size, size):
            os.write(writing, data[end - size:end])
            inbox.poll()
            assert list(inbox.messages) == FRAMES[:data[:end].count(terminator)], (size, end)
        inbox.close()
        os.close(writing)
