package command

import (
	"reflect"
	"testing"
)

// Each kind of command that a full disk refuses has a row, with its form that deletes.
func TestFullDiskAcceptsDeletions(t *testing.T) {
	set, remove := []Attribute{{Name: "a"}, {Name: "b", Value: []byte("1")}}, []Attribute{{Name: "a"}}
	listed := map[reflect.Type]bool{}
	for _, c := range []struct{ stores, deletes Command }{
		{&Append{Type: "text"}, &Append{Type: TypeDelete, Target: 1}},
		{&Append{Type: "reaction"}, &Append{Type: "reaction", Off: true}},
		{&PlainPublish{Retain: true, Payload: []byte("x")}, &PlainPublish{Retain: true}},
		{&PlainPublish{}, &PlainPublish{Retain: true}},
		{&PutSettings{Set: set}, &PutSettings{Set: remove}},
		{&AddKeyPackages{LastResort: "1"}, &AddKeyPackages{Replaces: true}},
		{&PutDeviceKeys{Keys: []byte("{}")}, &PutDeviceKeys{}},
		{&Contact{On: true}, &Contact{}},
		{&RoomSet{Attributes: set}, &RoomSet{Attributes: remove}},
		{&RoomCreate{}, &RoomDelete{}},
		{&RoomPut{}, &Moderate{Act: ActKick}},
		{&ImportHistory{}, &RoomDelete{}},
		{&Join{}, &Leave{}},
		{&ChangeMembers{Act: ActInvite}, &ChangeMembers{Act: ActKick}},
		{&Annotate{Data: []byte("{}")}, &Annotate{}},
		{&AddFile{}, &DropFiles{}},
		{&SeeUsers{}, &DeleteUser{}},
		{&Migrate{}, &ForgetUser{}},
		{&Report{}, &DropReports{}},
	} {
		listed[reflect.TypeOf(c.stores)] = true
		if !FillsDisk(c.stores) || !FillsDisk(&Claimed{Command: c.stores}) {
			t.Errorf("a full disk accepts %T%+v", c.stores, c.stores)
		}
		if FillsDisk(c.deletes) || FillsDisk(&Claimed{Command: c.deletes}) {
			t.Errorf("a full disk refuses %T%+v", c.deletes, c.deletes)
		}
	}
	for _, r := range table {
		if r.fillsDisk && !listed[r.typ] {
			t.Errorf("%v fills the disk: add it here, and to FreesSpace if it can delete", r.typ)
		}
	}
}
