package command

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/madang-chat/madang/internal/wire/wiretest"
	"github.com/madang-chat/madang/storage/since"
)

func TestFormsOfCommandsAreFixed(t *testing.T) {
	var forms []wiretest.Form
	for _, r := range table {
		if r.since > since.Newest {
			t.Errorf("%v begins at level %d, and the newest is %d", r.typ, r.since, since.Newest)
		}
		c := r.empty()
		wiretest.Fill(c)
		forms = append(forms, wiretest.Form{Name: r.typ.Elem().Name(), Since: r.since, Bytes: Encode(c)})
	}
	wiretest.CheckForms(t, forms, func(name string, b []byte) error {
		c, err := Decode(b)
		if err == nil && reflect.TypeOf(c).Elem().Name() != name {
			err = fmt.Errorf("it is a %T", c)
		}
		return err
	})
}
