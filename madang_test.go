package madang_test

import (
	"context"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// promised has what other modules use. Add lines for new names and fields, but never change or remove one.
const promised = `
Account
  User string
  Name string
  Admin bool
  Expires time.Time
CallError
  Code string
  Status int
  Message string
  RetryAfter time.Duration
  Error func(*CallError) string
Caller
  Namespace string
  User string
Config
  File string
  Set []string
  Dev bool
  Logger *slog.Logger
Deletion
  Kind string
  Namespace string
  Room string
  Seq uint64
  Of string
  User string
  Admin bool
DeletionHook
  CheckDeletion func(context.Context, Deletion) error
Event
  ID string
  Type string
  Time time.Time
  Namespace string
  Room string
  Data json.RawMessage
EventHook
  HandleEvent func(context.Context, Event) error
Guest
  User string
  Name string
  ClientID string
  Addr netip.Addr
GuestHook
  CheckGuest func(context.Context, Guest) (bool, error)
Login
  User string
  Password string
  ClientID string
  Addr netip.Addr
LoginHook
  CheckLogin func(context.Context, Login) (*Account, error)
Main func(...interface {})
Message
  Namespace string
  Room string
  User string
  Name string
  Guest bool
  Device string
  Type string
  Fields json.RawMessage
  Data json.RawMessage
  Meta json.RawMessage
  SetText func(*Message, string)
  Text func(*Message) string
MessageHook
  CheckMessage func(context.Context, *Message) error
Node
  Addr func(*Node, string) string
  Call func(*Node, context.Context, Caller, string, interface {}, interface {}) error
  Stop func(*Node) error
  Wait func(*Node) error
NodeHook
  UseNode func(*Node)
Reaction
  Namespace string
  Room string
  Seq uint64
  User string
  Guest bool
  Emoji string
  Off bool
ReactionHook
  CheckReaction func(context.Context, Reaction) error
Refuse func(string) error
Start func(context.Context, Config, ...interface {}) (*Node, error)
UserEventHook
  HandleUserEvent func(context.Context, Event) error
`

var types = map[string]reflect.Type{
	"Account": reflect.TypeFor[madang.Account](), "Config": reflect.TypeFor[madang.Config](), "Event": reflect.TypeFor[madang.Event](),
	"EventHook": reflect.TypeFor[madang.EventHook](), "Login": reflect.TypeFor[madang.Login](), "LoginHook": reflect.TypeFor[madang.LoginHook](),
	"Message": reflect.TypeFor[madang.Message](), "MessageHook": reflect.TypeFor[madang.MessageHook](), "Node": reflect.TypeFor[madang.Node](),
	"CallError": reflect.TypeFor[madang.CallError](), "Caller": reflect.TypeFor[madang.Caller](), "NodeHook": reflect.TypeFor[madang.NodeHook](),
	"Guest": reflect.TypeFor[madang.Guest](), "GuestHook": reflect.TypeFor[madang.GuestHook](),
	"Deletion": reflect.TypeFor[madang.Deletion](), "DeletionHook": reflect.TypeFor[madang.DeletionHook](),
	"Reaction": reflect.TypeFor[madang.Reaction](), "ReactionHook": reflect.TypeFor[madang.ReactionHook](),
	"UserEventHook": reflect.TypeFor[madang.UserEventHook](),

	"Main": reflect.TypeOf(madang.Main), "Refuse": reflect.TypeOf(madang.Refuse), "Start": reflect.TypeOf(madang.Start),
}

// exportedNames returns the exported names of the package in the source, sorted.
func exportedNames(t *testing.T) (names []string) {
	t.Helper()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, "_test.go") || !ast.FileExports(file) {
			continue
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv == nil {
					names = append(names, n.Name.Name)
				}
			case *ast.TypeSpec:
				names = append(names, n.Name.Name)
			case *ast.ValueSpec:
				names = append(names, n.Names[0].Name)
			default:
				return true
			}
			return false
		})
	}
	slices.Sort(names)
	return names
}

func TestExportsAreFrozen(t *testing.T) {
	lines := []string{""}
	for _, name := range exportedNames(t) {
		typ := types[name]
		if typ == nil {
			t.Fatalf("%s is new: add it to types and promised if it is to stay for good", name)
		}
		if typ.Kind() == reflect.Func {
			lines = append(lines, name+" "+typ.String())
			continue
		}
		lines = append(lines, name)
		if typ.Kind() == reflect.Struct {
			for f := range typ.Fields() {
				if f.IsExported() {
					lines = append(lines, "  "+f.Name+" "+f.Type.String())
				}
			}
			typ = reflect.PointerTo(typ)
		}
		for m := range typ.Methods() {
			lines = append(lines, "  "+m.Name+" "+m.Type.String())
		}
	}
	aliases := strings.NewReplacer("hooks.", "", "madang.", "", "jsontext.Value", "json.RawMessage")
	got := aliases.Replace(strings.Join(lines, "\n") + "\n")
	if diff := cmp.Diff(promised, got); diff != "" {
		t.Error(diff)
	}
}

// events passes the ids of messages to a channel.
type events chan string

func (c events) HandleEvent(_ context.Context, e madang.Event) error {
	if e.Type == "message.created" {
		c <- e.ID
	}
	return nil
}

func configOf(t *testing.T, set ...string) madang.Config {
	t.Helper()
	return madang.Config{Dev: true, Logger: slog.New(slog.DiscardHandler), Set: append([]string{
		"node.data_dir=" + t.TempDir(), "limits.disk_reserve=0",
		"listeners.mqtt.bind=127.0.0.1:0", "listeners.web.bind=127.0.0.1:0", "listeners.ops.bind=127.0.0.1:0",
	}, set...)}
}

func TestStartAndStop(t *testing.T) {
	t.Parallel()
	c := configOf(t)
	c.File = filepath.Join(t.TempDir(), "madang.yaml")
	if err := os.WriteFile(c.File, []byte("node:\n  name: embedded\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := make(events, 10)
	for _, want := range []string{"chat/lobby/1", "chat/lobby/2"} { // the second node has the data of the first
		ctx, cancel := context.WithCancel(t.Context())
		n, err := madang.Start(ctx, c, got)
		if cancel(); err != nil {
			t.Fatal(err)
		}
		if me := webtest.Login(t, n.Addr("web"), "ann", "x").Must(t, "GET /whoami", nil); me["node"] != "embedded" {
			t.Errorf("the node answers %v", me)
		}
		client := mqtttest.Dial(t, mqtttest.Addresses{MQTT: n.Addr("mqtt")}, mqtttest.Options{User: "ann"})
		client.Say("lobby", "hello")
		sim.Eventually(t, "the hook gets "+want, func() bool { return len(got) > 0 && <-got == want })
		if err := errors.Join(n.Stop(), n.Wait(), n.Stop()); err != nil {
			t.Fatal(err)
		}
		client.Ended()
	}
}

func TestStartFails(t *testing.T) {
	t.Parallel()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for want, tt := range map[string]struct {
		config madang.Config
		hook   any
	}{
		"int must have one of the methods": {configOf(t), 7},
		"node.nmae":                        {configOf(t, "node.nmae=x"), make(events)},
		"the node did not become ready": {
			configOf(t, "cluster.bind="+porttest.Free(t), "cluster.join="+porttest.Free(t), "cluster.bootstrap_expect=3"), make(events),
		},
	} {
		if n, err := madang.Start(ended, tt.config, tt.hook); n != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
