package delivery

import (
	"testing"

	"github.com/madang-chat/madang/protocol/topic"
)

func TestCoverageSkipsMatchingIfOneFilterDecides(t *testing.T) {
	with := func(last string, s Subscription) *Subscription {
		f, bad := topic.ParseFilter("chat/rooms/r/" + last)
		if bad != nil {
			t.Fatal(bad)
		}
		s.Filter = f
		return &s
	}
	at := func(last string, qos byte) *Subscription { return with(last, Subscription{QoS: qos}) }
	noLocal, identified := with("#", Subscription{QoS: 1, NoLocal: true}), with("msg/edit", Subscription{ID: 7})
	for name, c := range map[string]struct {
		filters []*Subscription
		want    bool
	}{
		"all types":                   {[]*Subscription{at("msg/#", 0)}, true},
		"a viewer":                    {[]*Subscription{at("meta", 1), at("msg/delete", 1), at("msg/#", 1)}, true},
		"one type with a lower QoS":   {[]*Subscription{at("msg/#", 1), at("msg/delete", 0)}, true},
		"No Local beside all types":   {[]*Subscription{noLocal, at("msg/#", 1)}, true},
		"only some types":             {[]*Subscription{at("meta", 0), at("msg/delete", 0)}, false},
		"one type with a higher QoS":  {[]*Subscription{at("msg/#", 0), at("msg/delete", 1)}, false},
		"only No Local":               {[]*Subscription{noLocal}, false},
		"No Local with a higher QoS":  {[]*Subscription{noLocal, at("msg/#", 0)}, false},
		"a filter with an identifier": {[]*Subscription{at("msg/#", 1), identified}, false},
	} {
		if got := newCoverage(room0, c.filters).matchesAll; got != c.want {
			t.Errorf("%s: matchesAll is %t, want %t", name, got, c.want)
		}
	}
}
