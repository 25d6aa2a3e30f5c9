package envelope

import (
	"strings"
	"testing"
)

// Each row has a value, and the uses in which the key has an effect. All other uses must refuse it.
func TestEveryKeyHasAnEffectOrARefusal(t *testing.T) {
	const all = "text edit delete reaction broadcast state"
	keys := map[string]struct{ value, uses string }{
		"cid":          {`"c"`, all}, // A state value needs none, because its repeat changes nothing.
		"target":       {`1`, "text edit delete reaction broadcast"},
		"reply_to":     {`1`, "text broadcast"},
		"thread":       {`1`, "text"},
		"mentions":     {`["bob"]`, "text edit"},
		"ttl":          {`5`, "text broadcast"},
		"collapse_key": {`"k"`, "text edit delete reaction broadcast"},
		"if_ver":       {`0`, "state"},
		"meta":         {`{"a":1}`, "text edit delete reaction broadcast"},
		"files":        {`["` + strings.Repeat("a", 26) + `"]`, "text"},
		"silent":       {`true`, "text"},
	}
	for _, name := range keyNames {
		row, isClassified := keys[name]
		if !isClassified && name != "type" && name != "data" {
			t.Errorf("the key %s needs a row here, and its uses in takenKeys", name)
		}
		for use := range strings.FieldsSeq(all) {
			typ, opt, rest := use, Options{Files: true}, `"data":{"emoji":"x"}}`
			switch {
			case use == "broadcast":
				opt.Use = Broadcast
			case use == "state":
				opt.Use = State
			case use != "text" && name != "target":
				rest = `"target":1,` + rest
			}
			_, bad := ParseHTTP(opt, "application/json", typ, "", "", []byte(`{"`+name+`":`+row.value+`,`+rest))
			switch isTaken := strings.Contains(row.uses, use); {
			case !isClassified:
			case isTaken != (bad == nil), bad != nil && !strings.Contains(bad.Sentence(), name):
				t.Errorf("%s in %s gives %v", name, use, bad)
			}
		}
	}
}
