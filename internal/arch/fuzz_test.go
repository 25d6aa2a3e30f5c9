package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// decoder matches the names of functions that parse bytes or text.
var decoder = regexp.MustCompile(`^(?:[dD]ecode|[pP]arse|[uU]nmarshal)`)

// fuzzedBy names the fuzz target for each decoder that a target reaches only through another function.
var fuzzedBy = map[string]string{
	"chat/files/picture.decodeWebP":     "FuzzScale",
	"cmd/slack.UnmarshalJSON":           "FuzzDay",
	"cmd/slack.UnmarshalText":           "FuzzDay",
	"api.parse":                         "FuzzRequest",
	"api.parsePublish":                  "FuzzRequest",
	"api.parseForm":                     "FuzzRequest",
	"api.parseJSONBody":                 "FuzzRequest",
	"broker/live.Decode":                "FuzzReceiveLive",
	"broker/live.ParsePeerKey":          "FuzzReceiveLive",
	"broker/transport.parseProxyHeader": "FuzzProxyHeader",
	"broker/transport.parseProxyText":   "FuzzProxyHeader",
	"broker/transport.parseHop":         "FuzzForwarded",
	"hooks/acl.parseRule":               "FuzzACL",
	"hooks/auth.ParseScopes":            "FuzzServiceKeyLine",
	"hooks/auth.decodeHeader":           "FuzzVerifyToken",
	"hooks/auth.decodeObject":           "FuzzVerifyToken",
	"hooks/auth.parseToken":             "FuzzVerifyToken",
	"hooks/auth.parseKey":               "FuzzParseKeySet",
	"hooks/auth.parseCost":              "FuzzParseHash",
	"hooks/auth.parseUsersLine":         "FuzzUsersFile",
	"chat/rpc.Decode":                   "FuzzRequest",
	"chat/calls.ParseMark":              "FuzzConnection",
	"chat/calls.UnmarshalJSON":          "FuzzDispatch",
	"chat/calls.parseNewestPlace":       "FuzzDispatch",
	"protocol/envelope.parseJSON":       "FuzzParseHTTP",
	"protocol/envelope.parseUint":       "FuzzParse",
	"protocol/topic.ParseReplay":        "FuzzParseFilter",
	"protocol/topic.parseBroadcast":     "FuzzParsePublish",
	"protocol/topic.parseDollarTopic":   "FuzzParsePublish",
	"protocol/topic.parseMe":            "FuzzParsePublish",
	"protocol/topic.parseRooms":         "FuzzParsePublish",
	"protocol/topic.parseUsers":         "FuzzParsePublish",
	"chat/transfer.UnmarshalJSON":       "FuzzHistoryLine",
	"chat/transfer.parseImportEntry":    "FuzzImportLine",
	"chat/transfer.parseImportEnd":      "FuzzImportLine",
	"chat/transfer.parseImportState":    "FuzzImportLine",
	"cmd/bench.parseHex":                "FuzzFindStamp",
	"storage/command.decodeClaimed":     "FuzzCommand",
	"internal/wire.Unmarshal":           "FuzzCommand",
	"storage/command.DecodeShared":      "FuzzCommand",
	"storage/command.decode":            "FuzzCommand",
	"storage/command.decodeMore":        "FuzzCommand",
	"storage.decode":                    "FuzzApply",
	"storage.decodeRecordAt":            "FuzzApply",
	"storage.parseOwnRuns":              "FuzzMark",
}

// exact contains decoders that only compare the text with a fixed set of names. They need no fuzz target.
var exact = []string{
	"storage/command.ParseRoomKind", "storage/command.ParseGuestAccess", "storage/command.ParseStateBy", "storage/command.ParseBeforeSend",
	"storage/command.ParseNotify", "storage/command.ParseMentionAll", "storage/command.parseName",
	"chat/files/picture.Decodes",
	"chat/files/picture.decodeByVips", // passes the bytes to another program
}

// TestDecodersAreFuzzed checks that every decoder is reached by a fuzz target.
func TestDecodersAreFuzzed(t *testing.T) {
	fset := token.NewFileSet()
	decoders := map[string]string{}        // file of each decoder, by directory and name
	called := map[string]map[string]bool{} // functions that fuzz targets call, by directory
	targets := map[string]bool{}           // names of all fuzz targets
	files(t, func(name string, text []byte) {
		isHelper := strings.Contains(name, "test/") && !strings.HasSuffix(name, "_test.go")
		if !strings.HasSuffix(name, ".go") || isHelper || strings.HasPrefix(name, "lab/peers/") {
			return
		}
		file, err := parser.ParseFile(fset, name, text, parser.SkipObjectResolution)
		if err != nil {
			t.Error(err)
			return
		}
		dir := path.Dir(name)
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			switch {
			case !ok || f.Body == nil:
			case strings.HasSuffix(name, "_test.go") && strings.HasPrefix(f.Name.Name, "Fuzz"):
				targets[f.Name.Name] = true
				if called[dir] == nil {
					called[dir] = map[string]bool{}
				}
				ast.Inspect(f.Body, func(n ast.Node) bool {
					if id, ok := n.(*ast.Ident); ok {
						called[dir][id.Name] = true
					}
					return true
				})
			case !strings.HasSuffix(name, "_test.go") && decoder.MatchString(f.Name.Name) && takesText(f.Type):
				decoders[dir+"."+f.Name.Name] = fset.Position(f.Pos()).String()
			}
		}
	})
	if len(decoders) < 30 {
		t.Fatalf("%d decoders are found only", len(decoders))
	}
	for _, d := range slices.Sorted(maps.Keys(decoders)) {
		i := strings.LastIndexByte(d, '.')
		if !called[d[:i]][d[i+1:]] && fuzzedBy[d] == "" && !slices.Contains(exact, d) {
			t.Errorf("%s: no fuzz target reaches %s; write one, or name it in fuzzedBy", decoders[d], d)
		}
	}
	for d, target := range fuzzedBy {
		if decoders[d] == "" {
			t.Errorf("fuzzedBy: there is no %s", d)
		}
		if !targets[target] {
			t.Errorf("fuzzedBy: there is no %s", target)
		}
	}
	for _, d := range exact {
		if decoders[d] == "" {
			t.Errorf("exact: there is no %s", d)
		}
	}
}

// takesText reports whether one of a function's parameters is a string, a byte slice or a reader.
func takesText(f *ast.FuncType) bool {
	return slices.ContainsFunc(f.Params.List, func(p *ast.Field) bool {
		switch typ := p.Type.(type) {
		case *ast.Ident:
			return typ.Name == "string"
		case *ast.ArrayType:
			id, ok := typ.Elt.(*ast.Ident)
			return ok && id.Name == "byte"
		case *ast.SelectorExpr:
			return typ.Sel.Name == "Reader"
		case *ast.StarExpr:
			if sel, ok := typ.X.(*ast.SelectorExpr); ok {
				return sel.Sel.Name == "Reader"
			}
			id, ok := typ.X.(*ast.Ident)
			return ok && (id.Name == "reader" || strings.HasSuffix(id.Name, "Request"))
		}
		return false
	})
}
