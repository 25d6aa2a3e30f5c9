package limit

import "testing"

func TestKeyIsNeverSlowerThanAUser(t *testing.T) {
	for _, c := range [][3]Rate{ // of a key, of a user, in force
		{{Messages: 1000, Bytes: 16}, {Messages: 50, Bytes: 1}, {Messages: 1000, Bytes: 16}},
		{{Messages: 1000, Bytes: 16}, {Messages: 5000}, {Messages: 5000}},
		{{}, {Messages: 50, Bytes: 1}, {}},
	} {
		if got := (&Limits{OfKey: c[0], OfUser: c[1]}).RateOfKey(); got != c[2] {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
