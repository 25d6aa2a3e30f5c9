package storage

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Tenant has what the operator has decided about a namespace. It is part of the record of its rules, so it moves and
// is deleted with them.
type Tenant struct {
	CreatedAt    int64 `cbor:"1,keyasint,omitempty"` // log time of the first PutNamespace
	MaxUsers     int64 `cbor:"2,keyasint,omitempty"` // 0 = no limit
	MaxFileBytes int64 `cbor:"3,keyasint,omitempty"` // 0 = no limit
	SuspendedAt  int64 `cbor:"4,keyasint,omitempty"` // log time; 0 = not suspended
}

// Tenant returns the operator's settings for a namespace, from memory.
func (s *Store) Tenant(ns string) Tenant { return s.Rules(ns).tenant() }

// IsSuspended reports whether the operator has suspended a namespace. Nodes then refuse its logins and send it no
// pushes, and Apply refuses the writes of its users.
func (s *Store) IsSuspended(ns string) bool { return s.Tenant(ns).SuspendedAt != 0 }

// checkSuspension refuses a user's write for now, so that a client keeps it. A node that lags does not know yet.
func (t *tx) checkSuspension(c command.Command) command.Result {
	writer := command.WriterOf(c)
	if writer.User == "" || t.rules.of(writer.NS).tenant().SuspendedAt == 0 || !t.has(since.Suspension) {
		return command.Result{}
	}
	return command.Result{Outcome: command.Paused, Detail: SuspensionDetail(writer.NS)}
}

// SuspensionDetail explains a refusal in a suspended namespace.
func SuspensionDetail(ns string) string {
	return fmt.Sprintf("the operator has suspended namespace %q; try again when it is resumed", ns)
}

func (r *Rules) tenant() Tenant {
	if r.Tenant == nil {
		return Tenant{}
	}
	return *r.Tenant
}

// HasNamespace reports whether a namespace was created or resumed, or has data.
func (s *Store) HasNamespace(ns string) (isFound bool, err error) {
	p, isPlaced := (*s.placements.Load())[ns]
	if (*s.rules.Load())[ns] != nil || s.Usage(ns) != (Usage{}) || (isPlaced && p.IsServed()) {
		return true, nil
	}
	for i := 0; i < len(recordKinds) && !isFound && err == nil; i++ {
		if r := &recordKinds[i]; r.showsNamespace {
			err = s.scan(key(r.prefix[0], ns), nil, func(_, _ []byte) (bool, error) {
				isFound = true
				return false, nil
			})
		}
	}
	return isFound, err
}

func (t *tx) putNamespace(c *command.PutNamespace) command.Result {
	if !t.has(since.Usage) { // Reapply can get here in an older store.
		return refused("the cluster cannot manage tenants yet; upgrade all of its nodes")
	}
	if !c.Rules.Known() {
		return refused("unknown value of a rule")
	}
	was := t.rules.of(c.NS)
	next, tenant := was.with(&c.Rules), was.tenant()
	tenant.CreatedAt = cmp.Or(tenant.CreatedAt, max(t.now, 1))
	setIfGiven(&tenant.MaxUsers, c.MaxUsers)
	setIfGiven(&tenant.MaxFileBytes, c.MaxFileBytes)
	if differs(c.IsSuspended, tenant.SuspendedAt != 0) {
		tenant.SuspendedAt, t.changed.Placed = 0, true
		if *c.IsSuspended {
			tenant.SuspendedAt = max(t.now, 1)
		}
	}
	next.Tenant = &tenant
	r := t.changeRules(c.NS, next)
	r.Created = was.Tenant == nil
	return r
}

// changeRules stores the next rules of a namespace, unless they equal the present ones.
func (t *tx) changeRules(ns string, next *Rules) command.Result {
	if was := t.rules.of(ns); bytes.Equal(encodeRecord(next), encodeRecord(was)) {
		return command.Result{Present: true}.WithVersion(was.Ver)
	}
	next.Ver++
	t.storeRules(ns, next)
	return command.Result{TS: t.now}.WithVersion(next.Ver)
}

// CheckUsers refuses further users that would exceed the limit of a namespace with this usage.
func (l Tenant) CheckUsers(u Usage, further int64) command.Result {
	if l.MaxUsers == 0 || further == 0 || u.Users+further <= l.MaxUsers {
		return command.Result{}
	}
	const detail = "the namespace has %d users, and would get %d more, but its limit max_users is %d; " +
		"add fewer, delete or disable users, or ask the operator to raise it"
	return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf(detail, u.Users, further, l.MaxUsers)}
}

// CheckFile refuses a further file that would exceed the limit of a namespace with this usage.
func (l Tenant) CheckFile(u Usage, size int64) command.Result {
	if l.MaxFileBytes == 0 || size <= l.MaxFileBytes-u.FileBytes {
		return command.Result{}
	}
	const detail = "the files of the namespace take %d bytes, and its limit max_file_bytes is %d, so this one does not " +
		"fit; delete messages with files, or ask the operator to raise it"
	return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf(detail, u.FileBytes, l.MaxFileBytes)}
}

// checkUsers is Tenant.CheckUsers for a command.
func (t *tx) checkUsers(ns string, further int64) command.Result {
	return t.rules.of(ns).tenant().CheckUsers(t.usage(ns), further)
}

// checkNewUser refuses to give a user a place in a namespace at its limit. rec is their present record, and may be nil.
// isExempt is for a user who will be disabled, and for an admin who logs in.
func (t *tx) checkNewUser(ns string, rec *userRecord, isExempt bool) command.Result {
	if isExempt && t.has(since.FreePlaces) {
		return command.Result{}
	}
	return t.checkUsers(ns, 1-rec.usage().Users)
}

// IsCounted reports whether the user counts for the limit of users. u may be nil.
func (u *User) IsCounted() bool { return u != nil && u.Deleted == "" && (u.There || u.Seen != nil) }
