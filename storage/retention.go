package storage

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// From level 8 on, retention is a stored rule. A namespace has its own, or follows the default, which the leader
// derives from the settings that the voters have declared. Both kinds wait before they delete more.

// RetentionWait is how long a stricter retention waits unless an admin confirms it.
const RetentionWait = 24 * time.Hour

const (
	keyDefaultRetention = keyMetaApplied + "r"
	keyDeclared         = keyMetaApplied + "rn" // followed by the name of a node
)

// retentionRecord is the retention of a namespace, or the default.
type retentionRecord struct {
	Rule    *command.Retention `cbor:"1,keyasint,omitempty"` // nil = follows the default, or is no default yet
	Waiting *WaitingRetention  `cbor:"2,keyasint,omitempty"`
	Changes uint64             `cbor:"3,keyasint,omitempty"` // of all namespaces; only the default counts them

	Setting string `cbor:"4,keyasint,omitempty"` // its name, in Rules.Settings
}

// WaitingRetention is a rule that is not in force yet.
type WaitingRetention struct {
	ID   uint64             `cbor:"1,keyasint"`           // number of the change that has set it
	Rule *command.Retention `cbor:"2,keyasint,omitempty"` // nil = the default
	Due  int64              `cbor:"3,keyasint"`           // log time at which the wait ends
}

// Retentions is a snapshot of all rules of retention. In its methods, the namespace "" stands for the default,
// and a name such as command.BackupSetting for that setting.
type Retentions struct{ all *rulesByNamespace }

// Retentions returns the present rules. It takes no lock and never reads the disk.
func (s *Store) Retentions() Retentions { return Retentions{s.rules.Load()} }

func (r Retentions) record(ns string) retentionRecord {
	if stored := r.all.of(ns).Retention; stored != nil {
		return *stored
	}
	for _, rec := range r.all.of("").Settings {
		if rec.Setting == ns {
			return rec
		}
	}
	return retentionRecord{}
}

// Changes returns a number that rises with each change of any rule.
func (r Retentions) Changes() uint64 { return r.record("").Changes }

// HasRule reports whether a namespace has its own rule, apart from a waiting one.
func (r Retentions) HasRule(ns string) bool { return r.record(ns).Rule != nil }

// Waiting returns the waiting rule of a namespace, or nil. The caller must not change it.
func (r Retentions) Waiting(ns string) *WaitingRetention { return r.record(ns).Waiting }

// AllWaiting returns the namespaces that have a waiting rule, in byte order.
func (r Retentions) AllWaiting() (names []string) {
	for _, rec := range r.all.of("").Settings {
		names = append(names, rec.Setting)
	}
	names = slices.AppendSeq(names, maps.Keys(*r.all))
	slices.Sort(names)
	return slices.DeleteFunc(names, func(ns string) bool { return r.Waiting(ns) == nil })
}

// Settled returns the rule of a namespace without regard to waiting ones.
func (r Retentions) Settled(ns string) command.Retention {
	return *cmp.Or(r.record(ns).Rule, r.record("").Rule, &command.Retention{})
}

// Wanted returns the rule that a namespace has after all waits.
func (r Retentions) Wanted(ns string) command.Retention {
	rec := r.record(ns)
	if rec.Waiting != nil {
		return r.Resolve(rec.Waiting.Rule)
	}
	if ns == "" {
		return r.Settled("")
	}
	return r.Resolve(rec.Rule)
}

// Resolve returns a rule, or for nil the default after its wait.
func (r Retentions) Resolve(rule *command.Retention) command.Retention {
	if rule == nil {
		return r.Wanted("")
	}
	return *rule
}

// InForce returns the retention that applies now. The milder bounds of a waiting rule do not wait.
func (r Retentions) InForce(ns string) command.Retention { return r.Settled(ns).Mildest(r.Wanted(ns)) }

func (t *tx) setRetention(c *command.SetRetention) command.Result {
	if !c.By.Admin {
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can change the retention"}
	}
	all := Retentions{t.rules}
	if c.Setting != "" && !t.has(since.WaitingSettings) {
		return refused("the cluster cannot store this setting yet; upgrade all of its nodes")
	}
	subject := cmp.Or(c.Setting, c.NS)
	rec, next := all.record(subject), all.Resolve(c.Rule)
	switch isAtOnce := (c.AtOnce || c.Setting != "") && (c.NS != "" || rec.Rule == nil); {
	case isAtOnce, isSameRule(c.Rule, rec.Rule), all.Settled(subject).Mildest(next) == next:
		rec.Rule, rec.Waiting = c.Rule, nil
	case rec.Waiting != nil && isSameRule(c.Rule, rec.Waiting.Rule): // A retry does not restart the wait.
		return command.Result{Present: true}.WithVersion(all.Changes())
	default:
		rec.Waiting = &WaitingRetention{ID: all.Changes() + 1, Rule: c.Rule, Due: t.now + RetentionWait.Milliseconds()}
		if c.NS == "" {
			rec.Rule = new(all.Settled(subject))
		}
	}
	return t.changeRetention(subject, rec)
}

func isSameRule(a, b *command.Retention) bool { return a == b || (a != nil && b != nil && *a == *b) }

func (t *tx) endRetentionWait(c *command.EndRetentionWait) command.Result {
	rec := Retentions{t.rules}.record(cmp.Or(c.Setting, c.NS))
	switch {
	case !c.By.Admin:
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can change the retention"}
	case rec.Waiting == nil || rec.Waiting.ID != c.ID:
		return refused("no retention with the id %d is waiting; get the present state, and try again", c.ID)
	case !c.Withdraw:
		rec.Rule = rec.Waiting.Rule
	}
	rec.Waiting = nil
	return t.changeRetention(cmp.Or(c.Setting, c.NS), rec)
}

// changeRetention stores a record, and counts the change.
func (t *tx) changeRetention(ns string, rec retentionRecord) command.Result {
	t.storeRetention(ns, rec)
	counter := Retentions{t.rules}.record("")
	counter.Changes++
	t.storeRetention("", counter)
	t.changed.Retention = true
	return command.Result{TS: t.now}.WithVersion(counter.Changes)
}

func (t *tx) storeRetention(ns string, rec retentionRecord) {
	if !command.IsSetting(ns) {
		rules := *t.rules.of(ns)
		rules.Retention = &rec
		t.storeRules(ns, &rules)
		return
	}
	rules := *t.rules.of("")
	rec.Setting = ns
	others := slices.DeleteFunc(slices.Clone(rules.Settings), func(r retentionRecord) bool { return r.Setting == ns })
	rules.Settings = append(others, rec)
	t.storeRules("", &rules)
}

// restartRetentionWaits gives each waiting rule its whole wait again. Otherwise a restore that should undo the
// deletions of that rule would repeat them.
func (t *tx) restartRetentionWaits(now int64) {
	all := Retentions{t.rules}
	for _, ns := range all.AllWaiting() {
		rec := all.record(ns)
		rec.Waiting = new(*rec.Waiting)
		rec.Waiting.Due = max(now, t.now) + RetentionWait.Milliseconds()
		t.storeRetention(ns, rec)
	}
}

func (t *tx) declareRetention(c *command.DeclareRetention) command.Result {
	t.set([]byte(keyDeclared+t.group.node), encodeRecord(c))
	t.changed.Retention = true
	return command.Result{}
}

// MildestSetting returns the mildest of own and the values that nodes have declared for a setting. isComplete is false
// if one of the nodes has not declared the setting.
func (s *Store) MildestSetting(
	name string, own command.Retention, nodes []string,
) (mildest command.Retention, isComplete bool, err error) {
	mildest, isComplete = own, true
	for _, node := range nodes {
		var declared command.DeclareRetention
		if _, err := s.getRecord([]byte(keyDeclared+node), &declared); err != nil {
			return command.Retention{}, false, err
		}
		i := slices.IndexFunc(declared.Settings, func(s command.RetentionSetting) bool { return s.Name == name })
		if i < 0 {
			isComplete = false
			continue
		}
		mildest = mildest.Mildest(declared.Settings[i].Value)
	}
	return mildest, isComplete, nil
}
