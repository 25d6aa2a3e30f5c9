package auth

import "testing"

// BenchmarkCheckOwnToken checks the token of a registered user, in the cluster that issued it and after three restores.
func BenchmarkCheckOwnToken(b *testing.B) {
	for _, bb := range []struct {
		name            string
		level, restores int
	}{{"old", 4, 0}, {"new", 5, 0}, {"old-restored", 4, 3}, {"new-restored", 5, 3}} {
		b.Run(bb.name, func(b *testing.B) {
			w := newSourceWorld(b, bb.level)
			w.register()
			token := w.logIn().token
			for range bb.restores {
				w.restore("shop")
			}
			b.ReportAllocs()
			for b.Loop() {
				if _, err := w.VerifyToken(b.Context(), token); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
