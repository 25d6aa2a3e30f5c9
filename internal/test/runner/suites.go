package main

import (
	"cmp"
	"strings"
)

// realSuites has the packages whose real tests have their own suite.
var realSuites = map[string]string{
	"internal/test/chaos":    "faults",
	"internal/test/load":     "faults",
	"internal/test/upgrade":  "faults",
	"internal/test/stock":    "clients",
	"internal/test/services": "services",
	"internal/test/packages": "packages",
}

// suites selects the tests of each suite. The second group repeats tests of the first under other conditions.
var suites = map[string]func(*test) bool{
	"unit":     in("unit"),
	"real":     in("real"),
	"faults":   in("faults"),
	"clients":  in("clients"),
	"services": in("services"),
	"postfix":  in("postfix"),
	"packages": in("packages"),
	"trace":    in("trace"),

	"simulated":  func(t *test) bool { return t.tag == "" && t.isSimulated },
	"race-short": func(t *test) bool { return t.tag == "" && (t.isConcurrent || stories[t.name] != "") },
	"race-core": func(t *test) bool {
		top, _, _ := strings.Cut(t.dir, "/")
		return t.tag == "" && t.isConcurrent && (top == "broker" || top == "cluster" || top == "storage")
	},
	"portable": func(t *test) bool {
		return !t.isReal() && (strings.HasPrefix(t.dir, "broker") || t.dir == "internal/test/mqtt")
	},
	"chaos":   named("Chaos"),
	"crash":   named("Crash"),
	"growth":  func(t *test) bool { return t.name == "TestGrowth" || t.name == "TestOverload" },
	"storm":   named("ReconnectStorm"),
	"figures": func(t *test) bool { return named("TestFigure")(t) && !named("TestFigures")(t) },
	"soak":    func(t *test) bool { return t.name == "TestSoak" || t.name == "TestSlope" },
	"upgrade": func(t *test) bool { return t.dir == "internal/test/upgrade" },
	"load":    func(t *test) bool { return t.dir == "internal/test/load" },
	"browser": func(t *test) bool { return t.dir == "internal/test/interop" && named("Browser")(t) },

	"soak-messenger": named("TestSoakMessenger"),
}

func named(word string) func(*test) bool {
	return func(t *test) bool { return strings.Contains(t.name, word) }
}

func in(suite string) func(*test) bool {
	return func(t *test) bool { return t.suite() == suite }
}

// suite returns the name of the suite that a test belongs to.
func (t *test) suite() string {
	if t.isReal() && strings.HasPrefix(t.name, "TestPostfix") { // it shares the helpers of the simulated desk
		return "postfix"
	}
	if t.name == "TestRollingUpgrade" { // It compiles a third version. TestMixedClusterHasEqualData needs only two.
		return "upgrade"
	}
	if t.isReal() {
		return cmp.Or(realSuites[t.dir], "real")
	}
	return cmp.Or(t.tag, "unit")
}

func (t *test) isReal() bool { return t.tag == "real" }
