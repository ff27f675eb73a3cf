"""Flows: how they become components, and mistakes in them. e2e/cli/flows_test.go runs them."""
from __future__ import annotations

HEAD = """
from gostorm import Bolt, Builtin, Spout, Topology, stream

class Posts(Spout):
    outputs = ["user", "text"]
    def next_tuple(self): pass

class Save(Bolt):
    def process(self, tup): pass

class T(Topology):
"""
# The line of the first statement after the head.
FIRST = HEAD.count("\n") + 1


def components(sources, body):
    """Returns the ids of the components that a topology's body makes, each with those of its inputs."""
    described = sources.describe(HEAD + body)
    return {each["id"]: [source["from"] for source in each["inputs"]] for each in described.topology["components"]}


def test_steps_are_one_bolt_until_others_need_their_tuples(sources):
    assert components(sources, """
    posts = stream(Posts)
    words = posts.flat_map(str.split, "word").filter(bool)
    words.each(len, "size").to(Save)
    words.project("word").to(Save)
""") == {"posts": [], "save": ["posts.each_size"], "save_2": ["posts.project_word"], "posts.flat_map_word_filter": ["posts"],
         "posts.each_size": ["posts.flat_map_word_filter"], "posts.project_word": ["posts.flat_map_word_filter"]}


def test_components_keep_their_names(sources):
    assert components(sources, """
    first = Posts.spec(par=2)
    stream(first).to(Save.spec(name="kept"))
    stream(Posts).to(Builtin.spec("log"))
""") == {"first": [], "kept": ["first"], "posts": [], "log": ["posts"]}


def test_mistakes_have_their_line(sources):
    for line, message in {
        'stream(Posts).project("txt")': "project: there is no field txt, did you mean text? (there are: user, text)",
        'stream(Posts).each(len, "text")': "each: there is a field text already",
        "stream(Posts).map(len)": 'map needs the names of its fields: map(function, "word")',
        'stream(Posts).map("text")': "map takes a function, and then the names of the fields, not 'text'",
        'stream(Posts).sum("text")': "sum needs a window: tumbling_window(60)",
        'stream(Posts).top(3, by="text")': "top needs a window",
        'stream(Posts).tumbling_window(5).top(3, by="txt")': "top: there is no field txt, did you mean text?",
        'stream(Posts).tumbling_window(5).map(len, "n")': "map can't follow a window: aggregate it first",
        'stream(Posts).group_by("user").parallelism(3)': "parallelism is about the step before it",
        'stream(Posts).filter(lambda txt, user: txt)': "the function takes txt, which the tuples don't have, did you mean text?",
        'stream(Posts).merge(stream(Posts).map(len, "n")).to(Save).merge(stream(Posts)).filter(bool)': "the merged flows have different fields",
        'stream(Builtin.spec("lines", path="a")).filter(bool)': "filter has to know the fields of lines: name them with outputs=[...]",
        "stream(5)": "a flow takes the class of a component or what its spec() returns, not 5",
    }.items():
        problem = sources.problem(f"{HEAD}    {line}\n")
        assert problem.startswith(f"topology.py:{FIRST}: error: {message}"), problem


def test_a_step_that_another_load_of_the_file_does_not_have(sources):
    body = '    import os\n    stream(Posts).map(len, "a" if os.environ["GSTORM_ROLE"] == "describe" else "b")\n'
    problem = sources.problem(HEAD + body, "--component", "posts.map_c")
    assert "topology.py has no step posts.map_c now, but had it when it was described" in problem
    assert "the flows have to be the same each time" in problem
