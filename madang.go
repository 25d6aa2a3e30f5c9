// Package madang runs Madang, an MQTT broker made for chat, inside a Go program with its own hooks.
//
// A hook is a value that implements at least one of this package's interfaces, such as [LoginHook]. Hooks of one kind
// are called in the order of the arguments. Their methods must be safe for concurrent use, and should return when their
// context ends. docs/build/go.md has an example and the guarantees.
//
// The names of this package stay compatible; structs may get more fields. The other packages of the module can change
// at any time.
package madang

import (
	"context"
	"log/slog"

	"github.com/madang-chat/madang/cmd/cli"
	"github.com/madang-chat/madang/hooks"
	_ "github.com/madang-chat/madang/internal/stdlog" // The program keeps its standard logger.
	"github.com/madang-chat/madang/node/config"
)

type (
	// LoginHook checks the user name and password of an MQTT CONNECT or an HTTP login.
	LoginHook = hooks.LoginHook
	// Login is an attempt to log in. It has User ("ann" or "acme/ann"), Password, ClientID and Addr, the client's address.
	Login = hooks.Login
	// Account is the user whom a LoginHook accepts.
	Account = hooks.Account

	// GuestHook admits or refuses a client without a user name, over MQTT and HTTP.
	GuestHook = hooks.GuestHook
	// Guest is such a client. It has Addr and ClientID, and with a guest's token also User and Name.
	Guest = hooks.Guest

	// MessageHook checks a message before it is stored.
	MessageHook = hooks.MessageHook
	// Message is a message or an edit that is not stored yet. It has Namespace, Room, Type, the sender's User, Name, Guest and Device,
	// and the other keys of the envelope in Fields. A hook may change only Meta and Data, the content.
	// Text and SetText read and write the text in Data.
	Message = hooks.Message

	// DeletionHook checks a deletion before it is stored.
	DeletionHook = hooks.DeletionHook
	// Deletion has its Kind, the Namespace, Room and Seq of a message, the user Of whom a moderator deletes messages,
	// the User who deletes, and whether that is an Admin.
	Deletion = hooks.Deletion
	// ReactionHook checks a reaction, or its removal, before it is stored.
	ReactionHook = hooks.ReactionHook
	// Reaction has the Namespace, Room and Seq of the message, the User or Guest, the Emoji, and Off for a removal.
	Reaction = hooks.Reaction

	// UserEventHook receives user.online, user.offline, user.sync and message.offline, at most once.
	UserEventHook = hooks.UserEventHook

	// EventHook receives the events of all rooms, in the order of the log and at least once.
	EventHook = hooks.EventHook
	// Event is a change in a room. It has an ID that stays in each attempt, a Type such as "message.created", Time, Namespace
	// and Room. Data is the entry as subscribers get it.
	Event = hooks.Event
)

// NodeHook gets the node, also under Main, so that a hook can make calls.
type NodeHook interface {
	// UseNode is called once, before any other hook. The node starts when it returns, so calls need another goroutine.
	UseNode(n *Node)
}

func programOf(all []any) cli.Program {
	return cli.Program{Hooks: all, OnNode: func(n *cli.Node) {
		for _, hook := range all {
			if hook, ok := hook.(NodeHook); ok {
				hook.UseNode(&Node{n})
			}
		}
	}}
}

// Refuse returns the error with which a hook refuses a request. The client sees the first 200 characters of the reason.
func Refuse(reason string) error { return hooks.Refuse(reason) }

// Main runs the command line of madang, and ends the process. The node of the command serve uses the hooks.
func Main(hooks ...any) { programOf(hooks).Main() }

// Config has the sources of a node's configuration. Start does not read the MADANG_ variables of the environment.
type Config struct {
	File   string       // like --config; "" = none
	Set    []string     // like --set: "key=value"
	Dev    bool         // like --dev
	Logger *slog.Logger // nil = stderr, as the keys under log say
}

// Node is a running node. It is safe for concurrent use.
type Node struct{ node *cli.Node }

// Start starts a node and returns when it accepts clients. A node of a cluster needs a quorum for that. If ctx ends
// first, Start stops the node; afterwards ctx has no effect. Start handles no signals and writes no pid file.
func Start(ctx context.Context, c Config, hooks ...any) (*Node, error) {
	n, err := programOf(hooks).Start(ctx, config.Options{File: c.File, Set: c.Set, Dev: c.Dev}, c.Logger)
	if err != nil {
		return nil, err
	}
	return &Node{n}, nil
}

// Addr returns host and port of the listener "mqtt", "mqtts", "web" or "ops", or "" if it is not open.
func (n *Node) Addr(listener string) string { return n.node.Addr(listener) }

// Stop shuts the node down like SIGTERM, within ten seconds. It returns the same as Wait.
func (n *Node) Stop() error { return n.node.Stop() }

// Wait returns when the node has stopped. A node stops by itself if it cannot continue, for example after a disk
// failure; the error then says why.
func (n *Node) Wait() error { return n.node.Wait() }
