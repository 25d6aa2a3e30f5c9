package command

import "slices"

// TypeDelete is the type of an Append that deletes an earlier message.
const TypeDelete = "delete"

// FillsDisk reports whether a command stores data that clients write, so that a full disk refuses it. All other commands
// maintain sessions and rooms, or free space.
func FillsDisk(c Command) bool {
	c = unwrap(c)
	return rows[KindOf(c)].fillsDisk && !FreesSpace(c)
}

// FreesSpace reports whether a command of a kind that fills the disk only deletes something.
func FreesSpace(c Command) bool {
	switch c := c.(type) {
	case *Append:
		return c.Type == TypeDelete || c.Off
	case *PlainPublish:
		return c.Retain && len(c.Payload) == 0
	case *PutSettings:
		return onlyRemoves(c.Set)
	case *PutDeviceKeys:
		return c.Keys == nil
	case *AddKeyPackages:
		return len(c.Packages) == 0 && c.LastResort == ""
	case *ChangeMembers:
		return c.Act == ActKick
	case *Annotate:
		return c.Data == nil
	case *Contact:
		return !c.On
	case *RoomSet:
		return onlyRemoves(c.Attributes) && c.Name == nil
	}
	return false
}

// DeletedTopic returns the topic whose retained value a command deletes, "" for any other command.
func DeletedTopic(c Command) string {
	if p, ok := unwrap(c).(*PlainPublish); ok && FreesSpace(p) {
		return p.Topic
	}
	return ""
}

func onlyRemoves(all []Attribute) bool {
	return len(all) > 0 && !slices.ContainsFunc(all, func(a Attribute) bool { return a.Value != nil })
}
