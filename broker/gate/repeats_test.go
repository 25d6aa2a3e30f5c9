package gate

import (
	"fmt"
	"testing"
	"testing/synctest"
)

// TestRepeatsCountsEachLogin checks that many phones with expired tokens do not reset each other's counts.
func TestRepeatsCountsEachLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const phones = 10_000
		r := NewRepeats()
		for round, want := range []int{0, 0, 0, phones, phones} {
			repeats := 0
			for i := range phones {
				if r.Record(Login{User: fmt.Sprint("user-", i), Password: "expired"}) {
					repeats++
				}
			}
			if repeats != want {
				t.Errorf("refusal %d is a repeat for %d phones, want %d", round+1, repeats, want)
			}
		}
	})
}
