"""A topology in a module, which tasks import."""
from gostorm import Bolt, Builtin, Emit, Stream, Topology, source, stream


class Parse(Bolt):
    outputs = ["n", Stream(["text"], name="rejected")]

    def process(self, text):
        return int(text) if text.isdigit() else Emit([text], stream="rejected")


class Numbers(Topology):
    texts = source(["1", "x", "22"], "text")
    parse = Parse.spec(inputs=[texts])
    large = stream(parse).to(Builtin.spec("filter", when="n > 9"))
