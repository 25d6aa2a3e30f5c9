// Package retention has the calls with which the admins of a namespace see and change how long it keeps its history.
// Package storage stores the rules, and package leader applies them.
package retention

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Calls implements the calls. All fields are required.
type Calls struct {
	Calls      *calls.Calls
	Store      *storage.Store
	Barrier    func(context.Context) error // waits until this node has all acknowledged writes
	Configured command.Retention           // of this node
}

// Rows returns the rows for the table of calls.
func (c *Calls) Rows() []*rpc.Call {
	return rpc.About("namespace",
		rpc.Define("retention.get", "GET /namespace/retention", auth.ScopeAdmin,
			"Get the retention of your namespace, and what a waiting one would delete, as an admin",
			c.get, rpc.Strong, rpc.Heavy),
		rpc.Define("retention.set", "PUT /namespace/retention", auth.ScopeAdmin,
			"Replace the retention of your namespace, as an admin\n"+
				"A rule that would delete existing entries waits for 24 hours. An omitted bound does not apply.",
			c.set, rpc.Conflict, rpc.NeedsBody),
		rpc.Define("retention.confirm", "POST /namespace/retention/confirm", auth.ScopeAdmin,
			"Put a waiting retention into force now, as an admin\n"+
				"Only admins of the default namespace can confirm a waiting default.", c.confirm, rpc.Conflict),
		rpc.Define("retention.withdraw", "DELETE /namespace/retention/waiting", auth.ScopeAdmin,
			"Withdraw the waiting retention of your namespace, as an admin", c.withdraw, rpc.Conflict),
	)
}

// RetentionRule is how much each room keeps.
type RetentionRule struct {
	Age   string `json:"age,omitempty" doc:"age of the oldest entry, with a unit, such as 365d; absent = no limit"`
	Count uint64 `json:"count,omitempty" doc:"number of entries; absent = no limit"`
	Bytes string `json:"bytes,omitempty" doc:"size of all entries, with a unit, such as 1GB; absent = no limit"`
}

// RetentionState is the retention of a namespace.
type RetentionState struct {
	Rule      RetentionRule      `json:"rule" doc:"what each room keeps now"`
	IsDefault bool               `json:"is_default" doc:"the namespace follows the configuration of the cluster"`
	Waiting   []WaitingRetention `json:"waiting" doc:"stricter rules that are not in force yet"`
}

// WaitingRetention is a rule that waits because it would delete entries.
type WaitingRetention struct {
	ID      uint64        `json:"id" doc:"for retention.confirm"`
	Scope   string        `json:"scope" enum:"namespace,default" doc:"default: it comes from the configuration"`
	Setting string        `json:"setting,omitempty" doc:"with the scope default: the setting that has changed"`
	Rule    RetentionRule `json:"rule" doc:"what each room will keep"`
	At      int64         `json:"at" doc:"when the wait ends, in ms since the epoch"`
	Entries uint64        `json:"entries" doc:"to be deleted; a cluster admin sees the total for a default"`
}

// RetentionInput are the params of retention.set.
type RetentionInput struct {
	Age     string  `json:"age,omitempty" doc:"with a unit, such as 365d; m is refused, and 0 = no limit"`
	Count   *uint64 `json:"count,omitempty" doc:"number of entries; 0 = no limit"`
	Bytes   string  `json:"bytes,omitempty" doc:"with a unit, such as 1GB; 0 = no limit"`
	Default bool    `json:"default,omitempty" doc:"follow the configuration of the cluster, instead of giving bounds"`
	Confirm bool    `json:"confirm,omitempty" doc:"delete without the wait"`
}

// RetentionConfirmInput are the params of retention.confirm.
type RetentionConfirmInput struct {
	ID uint64 `json:"id" doc:"of the waiting rule, from retention.get"`
}

// SettingOf names the configuration of a setting that waits, or with "" that of the default.
func SettingOf(subject string) string {
	if ns, isDesk := strings.CutPrefix(subject, command.DeskSetting); isDesk {
		return "the keep of desk " + ns
	}
	if subject == command.BackupSetting {
		return "backup.retention"
	}
	return "rooms.retention"
}

func show(r command.Retention) RetentionRule {
	out := RetentionRule{Count: r.Count}
	if r.Age > 0 {
		out.Age = config.FormatAge(r.Age)
	}
	if r.Bytes > 0 {
		out.Bytes = config.FormatSizeWithUnit(int64(r.Bytes))
	}
	return out
}

// parse returns the rule, or nil for the default.
func (in RetentionInput) parse() (*command.Retention, error) {
	if hasBound := in.Age != "" || in.Count != nil || in.Bytes != ""; hasBound == in.Default {
		return nil, problem.New(problem.BadPayload, `Give either bounds, such as {"age":"365d"}, or {"default":true}.`)
	}
	if in.Default {
		return nil, nil //nolint:nilnil // nil is the default
	}
	age, err := config.ParseAge(cmp.Or(in.Age, "0"))
	if err != nil {
		return nil, problem.New(problem.BadPayload, "age: %.200s.", err)
	}
	if age > 0 && age < time.Second {
		return nil, problem.New(problem.BadPayload, "age must be at least 1s.")
	}
	bytes, err := config.ParseSizeWithUnit(cmp.Or(in.Bytes, "0"))
	if err != nil {
		return nil, problem.New(problem.BadPayload, "bytes: %.200s.", err)
	}
	return &command.Retention{Age: age, Count: *cmp.Or(in.Count, new(uint64)), Bytes: uint64(bytes)}, nil
}

var errNoAdmin = problem.New(problem.Forbidden, "Only admins can view and change the retention.")

// Wanted returns the retention that a namespace has after all waits.
func (c *Calls) Wanted(ns string) command.Retention {
	if all := c.Store.Retentions(); all.HasRule("") || all.HasRule(ns) || all.Waiting(ns) != nil {
		return all.Wanted(ns)
	}
	return c.Configured
}

func (c *Calls) get(ctx context.Context, id auth.Identity, _ struct{}) (RetentionState, error) {
	if !id.Admin {
		return RetentionState{}, errNoAdmin
	}
	all, ns := c.Store.Retentions(), id.Namespace
	out := RetentionState{Rule: show(all.InForce(ns)), IsDefault: !all.HasRule(ns), Waiting: []WaitingRetention{}}
	for _, of := range all.AllWaiting() {
		w := all.Waiting(of)
		shown, countIn := WaitingRetention{ID: w.ID, Scope: "namespace", Rule: show(all.Wanted(of)), At: w.Due}, of
		switch {
		case of == ns:
		case of == command.DeskSetting+ns, ns == topic.DefaultNamespace && (of == "" || command.IsSetting(of)):
			shown.Scope, shown.Setting = "default", SettingOf(of)
		case of == "" && out.IsDefault: // A tenant learns nothing about other namespaces.
			shown.Scope, shown.Setting, countIn = "default", SettingOf(of), ns
		default:
			continue
		}
		var err error
		if shown.Entries, err = c.Store.CountLoss(ctx, countIn, all.Wanted(of), c.Store.Now()); err != nil {
			return RetentionState{}, c.Calls.StoreError(err)
		}
		out.Waiting = append(out.Waiting, shown)
	}
	slices.Reverse(out.Waiting) // The namespace's own rule comes first.
	return out, nil
}

// prepare checks that the caller may change the retention, and returns the newest rules.
func (c *Calls) prepare(ctx context.Context, id auth.Identity) (storage.Retentions, error) {
	if !id.Admin {
		return storage.Retentions{}, errNoAdmin
	}
	if err := c.Barrier(ctx); err != nil {
		return storage.Retentions{}, err
	}
	return c.Store.Retentions(), nil
}

func (c *Calls) set(ctx context.Context, id auth.Identity, in RetentionInput) (RetentionState, error) {
	all, err := c.prepare(ctx, id)
	if err != nil {
		return RetentionState{}, err
	}
	rule, err := in.parse()
	if err != nil {
		return RetentionState{}, err
	}
	var loss uint64
	if !in.Confirm {
		if loss, err = c.Store.CountLoss(ctx, id.Namespace, all.Resolve(rule), c.Store.Now()); err != nil {
			return RetentionState{}, c.Calls.StoreError(err)
		}
	}
	return c.commit(ctx, id, &command.SetRetention{NS: id.Namespace, By: calls.ActorOf(id), Rule: rule, AtOnce: loss == 0})
}

func (c *Calls) confirm(ctx context.Context, id auth.Identity, in RetentionConfirmInput) (RetentionState, error) {
	all, err := c.prepare(ctx, id)
	if err != nil {
		return RetentionState{}, err
	}
	subject := id.Namespace
	for _, of := range all.AllWaiting() {
		if all.Waiting(of).ID == in.ID && (of == "" || command.IsSetting(of)) {
			subject = of
		}
	}
	if subject != id.Namespace && id.Namespace != topic.DefaultNamespace {
		return RetentionState{}, problem.New(problem.Forbidden, "This retention is the default of the cluster, which "+
			"only admins of the default namespace can confirm. Set a rule for your namespace instead.")
	}
	return c.commit(ctx, id, command.EndWaitOf(subject, in.ID, calls.ActorOf(id)))
}

func (c *Calls) withdraw(ctx context.Context, id auth.Identity, _ struct{}) (RetentionState, error) {
	all, err := c.prepare(ctx, id)
	if err != nil {
		return RetentionState{}, err
	}
	if w := all.Waiting(id.Namespace); w != nil {
		return c.commit(ctx, id, &command.EndRetentionWait{NS: id.Namespace, By: calls.ActorOf(id), ID: w.ID, Withdraw: true})
	}
	if all.Waiting("") != nil && (id.Namespace == topic.DefaultNamespace || !all.HasRule(id.Namespace)) {
		return RetentionState{}, problem.New(problem.Conflict, "The waiting retention comes from the configuration. "+
			"Correct rooms.retention on any voter and restart that node, or set a rule for your namespace.")
	}
	return RetentionState{}, problem.New(problem.Conflict, "No retention is waiting. If a stricter rule is already in "+
		"force, set a milder one.")
}

// commit proposes a command, and returns the state after it.
func (c *Calls) commit(ctx context.Context, id auth.Identity, cmd command.Command) (RetentionState, error) {
	res, err := c.Calls.Write(ctx, cmd)
	if err != nil {
		return RetentionState{}, err
	}
	isApplied := func() (bool, error) { return c.Store.Retentions().Changes() >= res.Version(), nil }
	if err := c.Calls.Settle(ctx, isApplied); err != nil {
		return RetentionState{}, c.Calls.StoreError(err)
	}
	return c.get(ctx, id, struct{}{})
}
