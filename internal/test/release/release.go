// Package release lists the released versions. It builds them from the history of this repository, so that a test can
// run them together with today's build.
package release

// Release is a released version.
type Release struct {
	Version string
	Commit  string
	Level   int // the newest that it knows
}

// All has the releases, oldest first. Each release adds a row.
var All = []Release{
	{"0.1.0", "5798eb32c6b24024dc5fe1d66eab42e42e08b8d9", 1},
	{"0.2.0", "10e6f18c9af5f2200a7fda3a7120d4d69c64c145", 2},
	{"0.3.0", "bc1337aebd175b0b478b01b0643c63a6065dbd85", 3},
	{"0.4.0", "192c577017d8974bca73f2d9d0f07f160e7b648f", 4},
	{"0.5.0", "fe15de5368abf29e3656a3b796cc4d504db9fef8", 5},
	{"0.6.0", "ad243c269f217f762616dd5d18e6f2eccc43b905", 6},
	{"0.7.0", "4c922f255c3c3f1c0c5cae28af8e5a19c115748d", 7},
	{"0.8.0", "6b580a78f763511a3d10749b914a4cbb1c72d7b8", 8},
}

// Last is the last release. Today's build shares a cluster with it.
var Last = All[len(All)-1]

// Level is the newest level of the last release. It is closed, like those below it: new commands, fields and rules begin
// above it.
var Level = Last.Level

// Short returns the abbreviated commit, which names the folder of the release's golden data.
func (r Release) Short() string { return r.Commit[:7] }
