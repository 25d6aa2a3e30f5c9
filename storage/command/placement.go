package command

import (
	"reflect"
	"slices"
)

// NamespaceState says whether a cluster serves a namespace. Its values are those of the API.
type NamespaceState string

// States of a namespace.
const (
	NamespaceServed  NamespaceState = "served"
	NamespacePaused  NamespaceState = "paused" // for a move; a pause ends by itself
	NamespaceMoved   NamespaceState = "moved"  // another cluster serves it
	NamespaceDeleted NamespaceState = "deleted"
)

// Place changes the state of a namespace. Repeating it does no harm. A move is a pause, and then NamespaceMoved with the
// Move and Until of that pause. NamespaceDeleted deletes the records; a namespace that has moved keeps its state.
type Place struct {
	NS    string         `cbor:"1,keyasint"`
	State NamespaceState `cbor:"2,keyasint"`
	Move  string         `cbor:"3,keyasint,omitempty"` // id of the move
	For   int64          `cbor:"4,keyasint,omitempty"` // length of a pause, ms
	Until int64          `cbor:"5,keyasint,omitempty"` // log time at which the pause ends
	URLs  []string       `cbor:"6,keyasint,omitempty"` // of the new cluster

	// IsConfirmed allows a deletion, and changes that no pause protects.
	IsConfirmed bool `cbor:"7,keyasint,omitempty"`
}

func (c *Place) valid() bool { return c.NS != "" && ValidName(c.NS) && validNames(c.URLs) }

// DropNamespace deletes a page of the feed's items and dead letters of a namespace that is being deleted. Without Events,
// it deletes all other records.
type DropNamespace struct {
	NS     string   `cbor:"1,keyasint"`
	Events [][]byte `cbor:"2,keyasint,omitempty"` // keys
}

func (c *DropNamespace) valid() bool { return c.NS != "" && ValidName(c.NS) }

// WrittenNamespace returns the namespace that must be served for a command. It returns "" for housekeeping, for commands
// of the cluster and for batches, whose items Apply checks one by one.
func WrittenNamespace(c Command) string {
	switch c := c.(type) {
	case *Append:
		return c.Room.NS
	case *Place, *DropNamespace, *Release, *Expire, *FireWill, *Trim, *ForgetCIDs, *ExpireMessages, *RemoveMembers, *DropReports, *AbandonFile:
		return "" // none of them appends to a room, so the numbers of its entries stay free for the new cluster
	}
	return firstNamespace(reflect.ValueOf(c))
}

// firstNamespace returns the first field NS in a struct or in the structs that it has. So a new command needs no list.
func firstNamespace(v reflect.Value) string {
	if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
		return ""
	}
	for i := range v.NumField() {
		if v.Type().Field(i).Name == "NS" {
			return v.Field(i).String()
		}
		if ns := firstNamespace(v.Field(i)); ns != "" {
			return ns
		}
	}
	return ""
}

// Known reports whether s is a state.
func (s NamespaceState) Known() bool {
	return slices.Contains([]NamespaceState{NamespaceServed, NamespacePaused, NamespaceMoved, NamespaceDeleted}, s)
}
