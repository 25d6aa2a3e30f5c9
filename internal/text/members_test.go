package text

import "testing"

func TestMembersOfNestedValuesAreNotFound(t *testing.T) {
	const before = `{"a":1,"meta":{"x":1,"b":2},"s":",\"b\":3"`
	object := []byte(before + `,"b":[4,5]}`)
	for got, want := range map[string]string{
		string(Member(object, "b")):                  `[4,5]`,
		string(Member(object, "x")):                  ``,
		string(WithMember(object, "b", nil)):         before + `}`,
		string(WithMember(object, "b", []byte("6"))): before + `,"b":6}`,
		string(WithMember(object, "x", nil)):         string(object),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
