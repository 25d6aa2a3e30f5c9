package command

import "encoding/json"

// A stored result has two numbers for all commands: Seq and number. This file names what they hold in the results that
// are not about an entry of a room. Each constructor says which commands use it.

// WithEpoch returns r with the epoch of a session, for Take and Subscribe.
func (r Result) WithEpoch(epoch uint64) Result { return r.withNumber(epoch) }

// Epoch returns the epoch of the session.
func (r Result) Epoch() uint64 { return r.number }

// WithPos returns r with the position at which a subscription begins, for Subscribe.
func (r Result) WithPos(pos uint64) Result { return r.withSeq(pos) }

// Pos returns the position of the newest entry before the subscription.
func (r Result) Pos() uint64 { return r.Seq }

// WithVersion returns r with the version of a record, for SetState, PutSettings, SetRules and SetRetention.
func (r Result) WithVersion(version uint64) Result { return r.withNumber(version) }

// Version returns the version that the record has after the command, even if that was refused as a conflict.
func (r Result) Version() uint64 { return r.number }

// WithRenewal returns r with the generation of a renewal secret and the logouts of its user, for Renew.
func (r Result) WithRenewal(generation, logouts uint64) Result {
	return r.withSeq(generation).withNumber(logouts)
}

// Generation returns the generation of the renewal secret that the device must use next.
func (r Result) Generation() uint64 { return r.Seq }

// WithSalt returns r with the salt of the generation that the device must use next, for Renew.
func (r Result) WithSalt(salt string) Result {
	r.Detail = salt // only a refusal has a text
	return r
}

// Salt returns the salt of the generation that the device must use next; "" = it has none.
func (r Result) Salt() string { return r.Detail }

// Logouts returns how often the user has logged out.
func (r Result) Logouts() uint64 { return r.number }

// WithSignOn returns r with the state of an account after SSOLogin.
func (r Result) WithSignOn(loginNumber, logouts uint64, hasProviderToken bool) Result {
	r.Present = hasProviderToken
	return r.withSeq(loginNumber).withNumber(logouts)
}

// LoginNumber returns the number of a login by single sign-on in its account.
func (r Result) LoginNumber() uint64 { return r.Seq }

// HasProviderToken reports whether the account has a refresh token of the provider.
func (r Result) HasProviderToken() bool { return r.Present }

// WithUpload returns r with the number of a device's newest upload, for AddKeyPackages and ClaimKeyPackage.
func (r Result) WithUpload(upload uint64) Result { return r.withNumber(upload) }

// Upload returns the number of the device's newest upload of key packages; 0 = there was none.
func (r Result) Upload() uint64 { return r.number }

// WithUnused returns r with the count of a device's key packages, for ClaimKeyPackage.
func (r Result) WithUnused(packages int) Result { return r.withSeq(uint64(packages)) }

// Unused returns how many key packages the device had before the claim.
func (r Result) Unused() int { return int(r.Seq) }

// WithLastID returns r with the id of the newest imported message, for ImportHistory.
func (r Result) WithLastID(id uint64) Result { return r.withNumber(id) }

// LastID returns the id that the newest imported message has in the other system.
func (r Result) LastID() uint64 { return r.number }

// WithCount returns r with a count: of the lines that Import has so far, or the items of DropFiles and FeedRetry.
func (r Result) WithCount(n uint64) Result { return r.withSeq(n) }

// Count returns the imported lines, the dropped files, the retried events, or the users of ChangeMembers.
func (r Result) Count() uint64 { return r.Seq }

// WithIndex returns r with the raft index of its command, for RoomPut, Hold and Annotate.
func (r Result) WithIndex(index uint64) Result { return r.withNumber(index) }

// Index returns the raft index of the command.
func (r Result) Index() uint64 { return r.number }

// Refusal is a part of a successful command that was left out.
type Refusal struct {
	Name    string // of a user or a room
	Outcome Outcome
	Text    string
}

// WithRefusals returns r with the users whom ChangeMembers has refused, or the children that Moderate has skipped.
func (r Result) WithRefusals(all []Refusal) Result {
	if len(all) > 0 {
		b, _ := json.Marshal(all) // It cannot fail for texts and numbers.
		r.Detail = string(b)
	}
	return r
}

// Refusals returns the parts that a successful command has left out.
func (r Result) Refusals() (all []Refusal) {
	_ = json.Unmarshal([]byte(r.Detail), &all) // Without refusals there is no text.
	return all
}

func (r Result) withNumber(n uint64) Result {
	r.number = n
	return r
}

func (r Result) withSeq(n uint64) Result {
	r.Seq = n
	return r
}
