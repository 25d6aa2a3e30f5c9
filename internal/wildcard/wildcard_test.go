package wildcard

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// names returns all names of up to three of these levels.
func names(levels ...string) []string {
	all := slices.Clone(levels)
	for i := 0; strings.Count(all[i], "/") < 2; i++ {
		for _, level := range levels {
			all = append(all, all[i]+"/"+level)
		}
	}
	return slices.DeleteFunc(all, func(s string) bool { return !ValidFilter(s) })
}

var filters, topics = names("a", "$b", "", "+", "#"), names("a", "$b", "", "c")

func TestValidNames(t *testing.T) {
	for name, want := range map[string][2]bool{
		"a/ b": {true, true}, "/": {true, true}, "+/#": {false, true}, "": {}, "a+": {}, "#/a": {}, "#/": {}, "a/b#": {}, "a\x00": {}, "\xff": {},
	} {
		if got := [2]bool{ValidTopic(name), ValidFilter(name)}; got != want {
			t.Errorf("%q as topic and as filter: %v", name, got)
		}
	}
}

func TestMatchEqualsRegexp(t *testing.T) {
	for _, f := range filters {
		re := regexp.MustCompile("^" + strings.NewReplacer("$", `\$`, "+", "[^/]*", "/#", "(/.*)?", "#", ".*").Replace(f) + "$")
		for _, topic := range topics {
			want := re.MatchString(topic) && (topic[0] != '$' || f[0] == '$')
			if Match(f, topic) != want || want && !strings.HasPrefix(topic, Prefix(f)) {
				t.Fatalf("%q with prefix %q matches %q: want %v", f, Prefix(f), topic, want)
			}
		}
	}
}

func TestTwoFilters(t *testing.T) {
	for _, a := range filters {
		for _, b := range filters {
			both, ok := Intersect(a, b)
			for _, topic := range topics {
				if (Match(a, topic) && Match(b, topic)) != (ok && Match(both, topic)) {
					t.Fatalf("%q and %q intersect in %q (%v), which is wrong for %q", a, b, both, ok, topic)
				}
				if Match(a, b) && Match(b, topic) && !Match(a, topic) {
					t.Fatalf("%q covers %q, but not %q", a, b, topic)
				}
			}
		}
	}
}

func TestTreeEqualsMatch(t *testing.T) {
	var tree Tree[string]
	for _, f := range filters {
		tree.Add(f, f)
	}
	for i, removed := range filters {
		for _, topic := range topics {
			got, want := tree.Match(nil, topic), slices.DeleteFunc(slices.Clone(filters[i:]), func(f string) bool { return !Match(f, topic) })
			slices.Sort(got)
			if slices.Sort(want); !slices.Equal(got, want) || tree.Matches(topic) != (len(want) > 0) {
				t.Fatalf("%q: got %q and %v, want %q", topic, got, tree.Matches(topic), want)
			}
		}
		tree.Remove(removed, removed)
	}
	if !tree.Empty() {
		t.Error("nodes are left")
	}
}

func BenchmarkTreeMatch(b *testing.B) {
	var tree Tree[int]
	for i := range 10_000 {
		tree.Add(fmt.Sprintf("devices/%d/#", i), i)
	}
	var found []int
	for b.Loop() {
		found = tree.Match(found[:0], "devices/5000/temperature")
	}
}
