package golden_test

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/storage/command"
)

// newFields are fields that a release does not know, as "Command.Field", with the level that writes them first.
var newFields = map[string]int{
	"Trim.ByRule":                        8,
	"Import.Lines.Member.Member.Consent": 8, "Append.GuestsRead": 8, "Take.Will.GuestsRead": 8,
	"Import.Lines.Room.BeforeSendByAdmin": 8, "ImportHistory.Begin.BeforeSendByAdmin": 8,
	"ImportHistory.Members.Read": 8, "Import.Lines.Room.HeldAt": 8, "ImportHistory.Begin.HeldAt": 8,
	"SetRules.EditWindow": 8, "SetRetention.Setting": 9, "EndRetentionWait.Setting": 9,
	"ImportHistory.Members.Muted": 9, "ImportHistory.Members.Banned": 9, "SeeUsers.Users.IsAdmin": 9,
	"RoomSet.MentionAll": 9, "RoomPut.MentionAll": 9, "RoomPut.IsQuiet": 9, "RoomPut.Parent": 9,
	"Import.Lines.Room.MentionAll": 9, "Import.Lines.Room.IsQuiet": 9, "Import.Lines.Room.Parent": 9,
	"ImportHistory.Begin.MentionAll": 9, "ImportHistory.Begin.IsQuiet": 9, "ImportHistory.Begin.Parent": 9,
	"Import.Lines.Member.Member.IsQuiet": 9, "Import.Lines.Member.Member.IsHidden": 9,
	"Import.Lines.Annotation": 9, "Import.Lines.Annotation.Seq": 9, "Import.Lines.Annotation.Data": 9,
	"FireWill.Discard": 8, "Logout.Logins": 8, "SeeUsers.Users.Device": 8, "SeeUsers.Users.Signer": 8,
	"SSOLogin.Token.UserInfo": 8, "SSORefresh.Token.UserInfo": 8, "SSOLogin.Link": 8, "SSOLogin.Unlinked": 8,
	"Take.Login.Method": 8, "Take.Login.Signer": 8, "Take.Login.Key": 8,
	"PutUser.Login.Method": 8, "PutUser.Login.Signer": 8, "PutUser.Login.Key": 8,
	"Renew.Login.Method": 8, "Renew.Login.Signer": 8, "Renew.Login.Key": 8,
	"SetPush.Login.Method": 8, "SetPush.Login.Signer": 8, "SetPush.Login.Key": 8,
	"PutDeviceKeys.Login.Method": 8, "PutDeviceKeys.Login.Signer": 8, "PutDeviceKeys.Login.Key": 8,
	"AddKeyPackages.Login.Method": 8, "AddKeyPackages.Login.Signer": 8, "AddKeyPackages.Login.Key": 8,

	"RoomPut.MinLevel": 7, "RoomPut.NoRepeats": 7, "Moderate.Level": 7, "DeleteMessages.Reactions": 7,
	"Append.Fingerprint": 7, "Take.Will.Fingerprint": 7, "Import.Lines.Member.Member.MuteSeq": 7,
	"Import.Lines.Room.MinLevel": 7, "Import.Lines.Room.NoRepeats": 7,
	"ImportHistory.Begin.MinLevel": 7, "ImportHistory.Begin.NoRepeats": 7,

	"RoomPut.Kind": 6, "RoomPut.Guest": 6, "RoomPut.HideHistory": 6, "RoomPut.Frozen": 6, "RoomPut.Slow": 6,
	"RoomPut.MaxLength": 6, "RoomPut.NoFiles": 6, "RoomPut.Members.Role": 6, "RoomPut.Members.IsUnread": 6,
	"RoomSet.MaxLength": 6, "RoomSet.NoFiles": 6, "Import.Lines.Room.MaxLength": 6, "Import.Lines.Room.NoFiles": 6,
	"ImportHistory.Begin.MaxLength": 6, "ImportHistory.Begin.NoFiles": 6, "Moderate.DeleteSeconds": 6,
	"Import.Lines.Entry.Avatar": 6, "ImportHistory.Messages.Entry.Avatar": 6,

	"PutUser.LinkMaker": 5, "PutUser.IsNew": 5, "Import.ExportedAt": 5,
	"Import.Lines.Room.IsManaged": 5, "Import.Lines.Member.Member.IsManaged": 5,
	"ImportHistory.Begin.IsManaged": 5, "Renew.Proof": 5, "Renew.Salt": 5, "Renew.NextProof": 5,
	"AddKeyPackages.ExpiresAt": 5,

	"Forget.From": 4, "ForgetCIDs.From": 4, "SetRules.AllowedWords": 4, "Renew.Signer": 4, "Renew.IsRetired": 4,
	"PutUser.Link": 4, "PutUser.LinkTTL": 4, "PutUser.IfLink": 4, "SetRules.StreamWriters": 4,

	"RoomCreate.Members": 3, "RoomCreate.MaxMembers": 3, "RoomCreate.Attributes": 3, "Append.ByService": 3, "Take.Will.ByService": 3,
	"Append.Files": 3, "Take.Will.Files": 3, "Import.Lines.Entry.Files": 3, "Import.Lines.FileLines": 3,
	"RoomSet.Notify": 3, "Import.Lines.Room.Notify": 3,
	"Take.Login": 3, "PutUser.Login": 3, "SetPush.Login": 3, "PutDeviceKeys.Login": 3,
	"Logout.Devices": 3, "Logout.Except": 3, "Logout.Spared": 3, "Logout.Password": 3,
	"Renew.Login": 3, "Renew.Generation": 3, "Renew.Rotate": 3, "Renew.Keep": 3, "PutSettings.Privacy": 3,
	"RoomSet.If": 3, "RoomDelete.If": 3, "SetState.If": 3, "PutUser.If": 3, "DeleteUser.If": 3, "PutSettings.If": 3,
	"RoomSet.HideHistory": 3, "Import.Lines.Room.HistoryFrom": 3, "Import.Lines.Member.Member.Cleared": 3, "Import.Lines.ThreadMark": 3,
	"Take.MayUsePlain": 3, "Take.MaxPlainSessions": 3,

	"RoomSet.Attributes": 2, "Import.Lines.Room.Attributes": 2, "Take.PlainWill": 2,
	"PlainPublish.MaxRetainedBytes": 3, "PlainPublish.IsFirst": 3, "Take.PlainWill.MaxRetainedBytes": 3, "Take.PlainWill.IsFirst": 3,
}

// TestCommandBytes checks that today's build encodes and decodes each command of a release in the same way. The levels
// of the release must have no other command, and no command may have a field that the release would ignore.
func TestCommandBytes(t *testing.T) {
	for _, r := range release.All {
		commit, level := r.Short(), r.Level
		file := filepath.Join("testdata", commit, "commands.txt")
		released := map[byte]bool{command.KindOf(new(command.RaiseLevel)): true} // it leads away from the first release
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			name, digits, _ := strings.Cut(strings.TrimSpace(line), " ")
			data, err := hex.DecodeString(digits)
			if err != nil {
				t.Fatal(err)
			}
			c, err := command.Decode(data)
			if err != nil {
				t.Errorf("%s: %s: %v", file, name, err)
				continue
			}
			if again := command.Encode(c); !bytes.Equal(again, data) {
				t.Errorf("%s: %s is written as\n%x, in the release\n%x", file, name, again, data)
			}
			released[command.KindOf(c)] = true
			checkFields(t, level, name, reflect.ValueOf(c).Elem())
		}
		for kind := range 256 {
			if since := command.Since([]byte{1, byte(kind)}); (since <= level) != released[byte(kind)] {
				t.Errorf("command %d begins at level %d, unlike in %s. Level %d is closed: new commands begin above it, "+
					"and the others keep their level.", kind, since, commit, level)
			}
		}
	}
}

// checkFields looks for fields without a value: the release, which knows the level, gave one to each field that it had.
func checkFields(t *testing.T, level int, name string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		checkFields(t, level, name, v.Elem())
	case reflect.Slice:
		checkFields(t, level, name, v.Index(0))
	case reflect.Struct:
		for i := range v.NumField() {
			field := name + "." + v.Type().Field(i).Name
			if !v.Field(i).IsZero() {
				checkFields(t, level, field, v.Field(i))
			} else if newFields[field] <= level {
				t.Errorf("%s is new. Nodes of the release ignore it and would store other data: write it from level %d "+
					"on only, and record that level in newFields.", field, release.Level+1)
			}
		}
	}
}
