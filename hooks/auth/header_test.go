package auth

import (
	"encoding/base64"
	"reflect"
	"testing"
)

func TestHeaderIsDecodedLikeAnyObject(t *testing.T) {
	for _, kid := range []string{"", brokerKeyID, `a","crit":"b`, `\u0061`, `a\`, "\n", "é", "\xff"} {
		for _, end := range []string{"", "!"} {
			header := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"HS256","kid":"`+kid+`","typ":"JWT"}`)) + end
			if got, want := decodeHeader(header), decodeObject(header); !reflect.DeepEqual(got, want) {
				t.Errorf("%q: %v, want %v", kid, got, want)
			}
		}
	}
}
