package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A comparison that stops at the first different byte reveals, by its duration, how much of a guess was correct. So
// secrets must be compared with crypto/subtle or hmac.Equal, or be looked up by their hash. secretName matches names
// of secrets. compared contains functions that compare like ==.
var (
	secretName = regexp.MustCompile(`(?i)(secret|password|passwd|token|mac|signature|digest|hash|sum|proof|verifier|psk|credential|bearer)s?$`)
	compared   = []string{"bytes.Equal", "bytes.Compare", "bytes.HasPrefix", "slices.Equal", "strings.EqualFold", "strings.Compare", "reflect.DeepEqual", "maps.Equal"}
)

// harmless contains comparisons of values that are not secret, with the reason.
var harmless = map[string]string{
	"broker/delivery/answers.go: a.Hash == [16]byte{}":                                                      "of a message: whether there is one",
	"broker/publish.go: a.Hash != [16]byte{}":                                                               "of a message: whether there is one",
	"broker/publish.go: a.Hash == earlier.Hash":                                                             "of two messages of one client",
	"broker/transport/proxy.go: bytes.Equal(head[:k], proxySignature[:k])":                                  "the twelve bytes by which a PROXY header is known",
	"cluster/entrysum.go: binary.BigEndian.Uint32(sum) != entrySum(l)":                                      "of a file of ours",
	"cluster/logrepair.go: crc32.Checksum(b[:at], crcTable) == value":                                       "of a file of ours",
	"cluster/metastore.go: binary.BigEndian.Uint32(data[len(magic):]) != crc32.Checksum(payload, crcTable)": "of a file of ours",
	"chat/files/archive/dir.go: [sha256.Size]byte(h.Sum(nil)) != p.SHA256":                                  "of a file, which its readers know",
	"chat/files/archive/rooms.go: i.staged[n].Sum() != c.SHA256":                                            "of a file, which its sender knows",
	"hooks/auth/jwksfile.go: bytes.Equal(stored.Sum, sum)":                                                  "of a file of ours",
	`hooks/auth/keys.go: bytes.HasPrefix(secret, []byte("-----BEGIN "))`:                                    "whether a file is a PEM, at a start",
	"hooks/auth/servicekeys.go: o.sum == k.sum":                                                             "two lines of one file",
	"chat/calls/list_changes.go: digest != token.Digest":                                                    "of the caller's own rooms",
	"chat/calls/search.go: p.For != in.hash()":                                                              "of what is searched, which the caller sends as well",
	"storage/command/append.go: c.Hash != [16]byte{}":                                                       "of a message: whether there is one",
	"cluster/transfer.go: name == withSum(keptName(f), sum.Sum32())":                                        "a checksum of a file",
	"storage/users_rooms.go: *slot == hash":                                                                 "of a name, in a cache",
	"storage/duplicates.go: hash != want":                                                                   "of a message, which its writer sends as well",
	"storage/duplicates.go: u.Hash == c.Hash":                                                               "of a message, which its writer sends as well",
	"storage/users.go: rec.Hash != *c.IfHash":                                                               "of the record with what was read of it before",
	"storage/users.go: a.Hash == b.Hash":                                                                    "two states of a record",

	"hooks/auth/chain.go: id.Method == MethodPassword":               "the kind of a login",
	"hooks/auth/chain.go: id.Password != c.filePassword(id.Login())": "fingerprints of stored hashes, which no client chooses",
	"hooks/auth/login.go: check.method == MethodPassword":            "the kind of a login",
	"hooks/auth/login.go: c.currentPassword(l.User) != checked":      "fingerprints of stored hashes, which no client chooses",
	`hooks/auth/renewal.go: payload.text("pw") != id.Password`:       "a fingerprint in a secret whose signature was right",
	"storage/logins.go: l.Password == e.Password":                    "fingerprints of stored hashes, which no client chooses",
	"storage/logins.go: e.Password == o.Password":                    "fingerprints of stored hashes, which no client chooses",
	"storage/logins.go: e.Token == l.Token":                          "the name of a token whose signature was right",
	"storage/logins.go: e.Token == o.Token":                          "the name of a token that is logged out",

	"node/backup/proof.go: p == c.proof": "names of empty objects in a backup",
	"node/backup/proof.go: p != c.proof": "names of empty objects in a backup",

	"cluster/skip.go: crc32.ChecksumIEEE(cmd) == id.Sum": "of a command in our log",
	"cluster/join.go: w.Sum != w.sum()":                  "of a file of ours",

	"storage/revocations.go: bytes.Equal(own.Sum, r.Sum)": "two states of a record",
	"storage/undone.go: later.Hash != own.Hash":           "two states of a record",

	"hooks/auth/stored.go: l.Password == c.filePassword(id.Login())": "fingerprints of stored hashes",
	"chat/support/mail_confirm.go: a.Hash != id[:8]":                 "of an address, which the room's state shows",
	"node/app/restore_later.go: u.Kind == storage.ChangedPassword":   "the kind of a change",
	"storage/reapply.go: u.Kind != ChangedPassword":                  "the kind of a change",
}

// harmlessIn reports whether the comparison what in the file path is in harmless.
func harmlessIn(path, what string) bool {
	_, ok := harmless[path+": "+what]
	return ok
}

// TestSecretsAreComparedInConstantTime checks that the program compares secrets, tokens, MACs and hashes in constant
// time.
func TestSecretsAreComparedInConstantTime(t *testing.T) {
	fset := token.NewFileSet()
	used := map[string]bool{}
	unchecked := []string{"internal", "lab", "cmd/bench"}
	files(t, func(path string, text []byte) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || under(path, unchecked) {
			return
		}
		file, err := parser.ParseFile(fset, path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Error(err)
			return
		}
		report := func(n ast.Node, operands ...ast.Expr) {
			if slices.ContainsFunc(operands, known) {
				return
			}
			for _, x := range operands {
				name := nameOf(x)
				if !secretName.MatchString(name) {
					continue
				}
				what := source(fset, text, n)
				if harmlessIn(path, what) {
					used[path+": "+what] = true
					return
				}
				t.Errorf("%s: %s: compare it by crypto/subtle or hmac.Equal", fset.Position(n.Pos()), what)
				return
			}
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.BinaryExpr:
				if n.Op == token.EQL || n.Op == token.NEQ {
					report(n, n.X, n.Y)
				}
			case *ast.CallExpr:
				if sel, ok := n.Fun.(*ast.SelectorExpr); ok && slices.Contains(compared, nameOf(sel.X)+"."+sel.Sel.Name) {
					for _, x := range n.Args {
						if secretName.MatchString(nameOf(x)) && !slices.ContainsFunc(n.Args, known) {
							report(n, x)
							break
						}
					}
				}
			case *ast.SwitchStmt:
				if n.Tag != nil && secretName.MatchString(nameOf(n.Tag)) {
					report(n.Tag, n.Tag)
				}
			}
			return true
		})
	})
	for what := range harmless {
		if !used[what] {
			t.Errorf("%s is not there any more: take it off the list", what)
		}
	}
}

// nameOf returns the name of an operand: the last part of a.b.c, also below a slice expression, conversion or call.
func nameOf(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ident:
		return x.Name
	case *ast.SelectorExpr:
		return x.Sel.Name
	case *ast.IndexExpr:
		return nameOf(x.X)
	case *ast.SliceExpr:
		return nameOf(x.X)
	case *ast.StarExpr:
		return nameOf(x.X)
	case *ast.ParenExpr:
		return nameOf(x.X)
	case *ast.CallExpr:
		if len(x.Args) == 1 && isConversion(x.Fun) {
			return nameOf(x.Args[0])
		}
		return nameOf(x.Fun)
	}
	return ""
}

func isConversion(f ast.Expr) bool {
	if _, ok := f.(*ast.ArrayType); ok {
		return true
	}
	id, ok := f.(*ast.Ident)
	return ok && (id.Name == "string" || id.Name == "any")
}

// known reports whether the value of an operand is visible in the source: a literal, nil, a length or a constant.
func known(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.BasicLit:
		return true
	case *ast.Ident:
		return x.Name == "nil" || x.Name == "true" || x.Name == "false"
	case *ast.CallExpr:
		name := nameOf(x.Fun)
		return name == "len" || name == "cap"
	}
	return false
}

// source returns the source text of a node.
func source(fset *token.FileSet, text []byte, n ast.Node) string {
	return string(text[fset.Position(n.Pos()).Offset:fset.Position(n.End()).Offset])
}
