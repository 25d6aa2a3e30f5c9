// Package custom runs the hooks of a Go program that embeds Madang. It joins them into one hook of each kind, and
// protects the node from hooks that panic or hang.
package custom

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks"
)

// Deadlines of one call, for all hooks of a kind together.
const (
	checkTime = 5 * time.Second  // for a check; less than limits.connect_timeout and limits.ack_wait
	eventTime = 20 * time.Second // like the default of a webhook
)

// ErrInvalid means that a value cannot be used as a hook.
var ErrInvalid = errors.New("invalid hook")

// Hooks has the joined hooks of a program. A field is nil if the program has no hook of that kind.
type Hooks struct {
	Login     hooks.LoginHook
	Guest     hooks.GuestHook
	Message   hooks.MessageHook
	Deletion  hooks.DeletionHook
	Reaction  hooks.ReactionHook
	Event     hooks.EventHook // also with only a UserEvent, because message.offline needs the feed
	UserEvent hooks.UserEventHook
}

// New joins the values in their order. Each must implement at least one of the interfaces. log gets panics.
func New(values []any, log *slog.Logger) (h Hooks, err error) {
	s := &sorter{values: values, log: log, isUsed: make([]bool, len(values))}
	if r := pick[hooks.LoginHook](s, checkTime); r != nil {
		h.Login = loginHooks{r}
	}
	if r := pick[hooks.GuestHook](s, checkTime); r != nil {
		h.Guest = guestHooks{r}
	}
	if r := pick[hooks.MessageHook](s, checkTime); r != nil {
		h.Message = messageHooks{r}
	}
	if r := pick[hooks.DeletionHook](s, checkTime); r != nil {
		h.Deletion = deletionHooks{r}
	}
	if r := pick[hooks.ReactionHook](s, checkTime); r != nil {
		h.Reaction = reactionHooks{r}
	}
	if r := pick[hooks.UserEventHook](s, eventTime); r != nil {
		h.UserEvent, h.Event = userEventHooks{r}, noEventHook{}
	}
	if r := pick[hooks.EventHook](s, eventTime); r != nil {
		h.Event = eventHooks{r}
	}
	for i, v := range values {
		usesNode, err := hasUseNode(v)
		if err = cmp.Or(s.err, err); err != nil {
			return Hooks{}, err
		}
		if !usesNode && !s.isUsed[i] {
			return Hooks{}, fmt.Errorf("%w: %T must have one of the methods %s", ErrInvalid, v, strings.Join(s.methods, ", "))
		}
	}
	return h, nil
}

// sorter sorts the values of a program by the interfaces that they implement.
type sorter struct {
	values  []any
	log     *slog.Logger
	isUsed  []bool   // by value
	methods []string // of the interfaces so far
	err     error
}

// pick returns a runner for the values that implement the interface H, or nil if no value does. It records an error
// for a value whose method has the right name but does not fit. The node would otherwise run without a check that the
// program relies on.
func pick[H any](s *sorter, limit time.Duration) *runner[H] {
	want := reflect.TypeFor[H]().Method(0)
	s.methods = append(s.methods, want.Name)
	var all []H
	for i, v := range s.values {
		if h, ok := v.(H); ok {
			all, s.isUsed[i] = append(all, h), true
		} else {
			s.err = errors.Join(s.err, refuseMisfit(v, want.Name, want.Type.String()))
		}
	}
	if len(all) == 0 {
		return nil
	}
	return newRunner(all, limit, s.log)
}

// refuseMisfit takes a value that lacks a method. It fails if the value or its pointer has another method of that name.
func refuseMisfit(v any, name, signature string) error {
	t := reflect.TypeOf(v)
	if t == nil {
		return nil
	}
	if _, named := t.MethodByName(name); named {
		return fmt.Errorf("%w: the method %s of %T must be a %s", ErrInvalid, name, v, signature)
	}
	if _, named := reflect.PointerTo(t).MethodByName(name); named {
		return fmt.Errorf("%w: the method %s of %T has a pointer receiver; pass a pointer", ErrInvalid, name, v)
	}
	return nil
}

// hasUseNode reports whether a value is a NodeHook. It compares names, since this package cannot import the root package.
func hasUseNode(v any) (bool, error) {
	const name, want = "UseNode", "func(*madang.Node)"
	if v == nil {
		return false, nil
	}
	if method := reflect.ValueOf(v).MethodByName(name); method.IsValid() && method.Type().String() == want {
		return true, nil
	}
	return false, refuseMisfit(v, name, want)
}
