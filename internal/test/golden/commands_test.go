package golden_test

import (
	"bytes"
	"encoding/hex"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// newFields are fields that a release does not know, as "Command.Field", with the level that writes them first.
var newFields = map[string]int{"RoomSet.Attributes": 2, "Import.Lines.Room.Attributes": 2, "Take.PlainWill": 2}

// TestCommandBytes checks that today's build encodes and decodes each command of a release in the same way. No
// command may have a field that the release would ignore.
func TestCommandBytes(t *testing.T) {
	files, err := filepath.Glob("testdata/*/commands.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no commands in testdata: %v", err)
	}
	for _, file := range files {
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
			checkFields(t, name, reflect.ValueOf(c).Elem())
		}
	}
}

// checkFields looks for fields without a value: the release gave one to each field that it had.
func checkFields(t *testing.T, name string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		checkFields(t, name, v.Elem())
	case reflect.Slice:
		checkFields(t, name, v.Index(0))
	case reflect.Struct:
		for i := range v.NumField() {
			field := name + "." + v.Type().Field(i).Name
			if !v.Field(i).IsZero() {
				checkFields(t, field, v.Field(i))
			} else if newFields[field] < 2 {
				t.Errorf("%s is new. Nodes of the release ignore it and would store other data: write it from the next level "+
					"on only, and record that level in newFields.", field)
			}
		}
	}
}
