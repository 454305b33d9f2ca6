# SPDX-License-Identifier: MIT
"""Random configurations of groups, and the commands that make them in a random order or take them
back. The tests of both engines use them."""

import random

TEXTS = ["plain", "two words", "it's", 'say "no"', "K\u00e4se", "$HOME `id`", "back\\slash",
         "<a> & b", " edge ", "#", "x=y"]
NAMES = ["a", "B", "c d", "-e", "\u00e4", "f] or [g", "it's", "h#", "i1", "i10", "i2"]
FREE_TEXTS = [*TEXTS, "a\tb", "two\nlines"]  # Pacemaker's parameters cannot have these
LABELS = ["team", "Zone", "--odd", "a b", "\u00f6"]
GROUP_SETTINGS = {"Priority": ["1000", "3000"], "Description": FREE_TEXTS,
                  "FailoverThreshold": ["2"], "AutoFailbackType": ["1"],
                  "AntiAffinityClassNames": ["db", "db 'x y'"],
                  "FailbackWindowStart": ["3"], "FailbackWindowEnd": ["5"], "SingleNode": ["1"]}
RESOURCE_SETTINGS = {"RestartThreshold": ["1", "7"], "Description": FREE_TEXTS,
                     "RestartAction": ["0"], "IsAlivePollInterval": ["7000"],
                     "PendingTimeout": ["50000"], "RestartPeriod": ["60000"]}
TYPES = {"ocf:heartbeat:Dummy": {"fake": TEXTS, "state": ["/run/unused"]},
         "Generic Application": {"CurrentDirectory": ["/tmp"], "StopSignal": ["INT"],
                                 "Environment": ["A=1 'B=2 3'"]}}


class Configuration:
    """The names of its objects end with the tag. Nothing in it is started."""

    def __init__(self, seed, nodes, tag="", most=5):
        self.nodes, self.random = nodes, random.Random(seed)
        names = [name + tag for name in self.random.sample(NAMES, len(NAMES))]
        self.groups = self.random.sample(names, self.random.randint(2, 3))
        self.resources = {name: (self.random.choice(self.groups[:2]), self.random.choice([*TYPES]))
                          for name in names[:self.random.randint(4, most)]}
        self.properties = []  # kind, object, options, name and value
        self.owners, self.terms = {}, {}
        for number, name in enumerate(self.groups):
            self.add_object("group", name, self.groups[:number], [], GROUP_SETTINGS)
        for number, (name, (group, type_name)) in enumerate(self.resources.items()):
            before = [other for other in names[:number] if self.resources[other][0] == group]
            self.add_object("resource", name, before, ["--common"], RESOURCE_SETTINGS)
            self.add_properties("resource", name, ["--unchecked"], TYPES[type_name])

    def some(self, items, most=3):
        return self.random.sample([*items], self.random.randint(0, min(most, len(items))))

    def add_properties(self, kind, name, options, choices):
        self.properties += [(kind, name, options, key, self.random.choice(choices[key]))
                            for key in self.some(choices)]

    def add_object(self, kind, name, before, options, settings):
        self.add_properties(kind, name, options, settings)
        self.add_properties(kind, name, ["--unchecked"], dict.fromkeys(LABELS, TEXTS))
        if self.random.random() < 0.5:
            self.owners[kind, name] = self.some(self.nodes) or self.nodes[:1]
        providers = self.some(before, 4)
        first = self.random.choice([1, 2, 3]) if kind == "resource" else 1
        self.terms[kind, name] = [providers[:first], *([each] for each in providers[first:])
                                  ] if providers else []

    def commands(self, seed):
        """Returns the commands that create the objects, and those that set the rest."""
        order = random.Random(seed)

        def mixed(items):
            return order.sample([*items], len(items))

        def spelt(key):
            return key if key in LABELS else order.choice([key, key.lower()])
        groups = [["group", "create", "--", name] for name in self.groups]
        resources = [["resource", "create", f"--group={group}", f"--type={type_name}", "--", name,
                      *["CommandLine=sleep 1000"] * (type_name == "Generic Application")]
                     for name, (group, type_name) in self.resources.items()]
        rest = [[kind, "set", *options, "--", name, f"{spelt(key)}={value}"]
                for kind, name, options, key, value in self.properties]
        rest += [[kind, "owners", "--", name, *(nodes if kind == "group" else mixed(nodes))]
                 for (kind, name), nodes in self.owners.items()]
        for (kind, name), terms in self.terms.items():
            if any(len(term) > 1 for term in terms):
                words = ["(" + " or ".join(f"[{each}]" for each in mixed(term)) + ")"
                         for term in mixed(terms)]
                rest.append([kind, "depend", "--", name, " and ".join(words)])
            else:
                rest += [[kind, "depend", "--", name, provider] for provider, in terms]
        return mixed(groups) + mixed(resources), mixed(rest)

    def reversals(self):
        """Returns the commands that leave only what the creations have made."""
        return ([[kind, "unset", *set(options) - {"--unchecked"}, "--", name, key]
                 for kind, name, options, key, _ in self.properties] +
                [[kind, "owners", "--any", "--", name] for kind, name in self.owners] +
                [[kind, "undepend", "--", name, provider]
                 for (kind, name), terms in self.terms.items() for provider in sum(terms, [])])


def check_exports(test, configuration, clusport, run_script):
    """`clusport` runs a command and returns its output. The cluster must lack these groups."""
    def make(commands):
        for command in commands:
            clusport(*command)
        return clusport("export", "--", *configuration.groups)

    def remove():
        for group in configuration.groups:
            clusport("group", "delete", "--recursive", "--", group)

    creations, settings = configuration.commands(1)
    bare, script = make(creations), make(settings)
    test.assertNotEqual(script, bare)
    test.assertEqual(make(configuration.reversals()), bare)
    remove()
    configuration.groups.reverse()
    test.assertEqual(make(sum(configuration.commands(2), [])), script)
    remove()
    run_script(script.replace("\n# clusport ", "\nclusport "))
    test.assertEqual(make([]), script)
    remove()
