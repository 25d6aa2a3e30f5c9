package command

import "slices"

// AnyVersion stands for every version of a record that exists.
const AnyVersion = "*"

// Condition makes a command depend on the version of the record that it changes, as If-Match and If-None-Match do in
// HTTP. The outcome is Outdated if it does not hold. The Version methods of package storage return the versions.
type Condition struct {
	Match     []string `cbor:"1,keyasint,omitempty"` // the record must have one of these; empty = no such condition
	NoneMatch []string `cbor:"2,keyasint,omitempty"` // the record must have none of these
}

// Holds reports whether the condition is true of a record. has reports whether the record has a version; it is nil if
// there is no record.
func (c *Condition) Holds(has func(version string) bool) bool {
	matches := func(v string) bool { return has != nil && (v == AnyVersion || has(v)) }
	return (len(c.Match) == 0 || slices.ContainsFunc(c.Match, matches)) && !slices.ContainsFunc(c.NoneMatch, matches)
}

// ConditionOf returns the field of a command that holds its condition, or nil if the command cannot have one.
func ConditionOf(c Command) **Condition {
	switch c := c.(type) {
	case *PutSettings:
		return &c.If
	case *PutUser:
		return &c.If
	case *DeleteUser:
		return &c.If
	case *RoomSet:
		return &c.If
	case *RoomDelete:
		return &c.If
	case *SetState:
		return &c.If
	}
	return nil
}
