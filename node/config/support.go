package config

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"
)

// Desk is one support desk. Desks are a list in the file; no flag or variable can set them.
type Desk struct {
	Namespace          string
	Origins            []string      // sites that may show the panel in a frame
	IdentitySecretFile string        // "" = all visitors are anonymous
	Keep               time.Duration // 0 = for ever
}

// DevDesk is the namespace of the desk that --dev adds. The example shop uses it.
const DevDesk = "shop"

const (
	supportKey = "support"
	devKeep    = 180 * 24 * time.Hour
	noKeep     = time.Duration(-1) // the file does not set keep
)

var (
	deskName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._:-]{0,59}$`)
	// deskOrigin matches the origins that a content policy can name. Its characters cannot end a directive.
	deskOrigin = regexp.MustCompile(`^https?://(\*\.)?[a-z0-9-]+(\.[a-z0-9-]+)*(:(\d{1,5}|\*))?$`)
)

// desk returns the desk to which the rows of deskTable refer.
func (c *Config) desk() *Desk {
	if len(c.Support) == 0 {
		c.Support = []Desk{{Keep: noKeep}}
	}
	return &c.Support[0]
}

// deskTable contains the keys of an element of support.
var deskTable = []*Key{
	{
		Name: "namespace", field: func(c *Config) any { return &c.desk().Namespace },
		Doc: "Namespace of the desk's operators and conversations. It is also the name of the desk.",
	},
	{
		Name: "origins", field: func(c *Config) any { return &c.desk().Origins },
		Doc: "Sites that may show the panel, such as `https://shop.example` or `https://*.shop.example`. Empty = only the node's own pages.",
	},
	{
		Name: "identity_secret_file", field: func(c *Config) any { return &c.desk().IdentitySecretFile },
		Doc: "File with the secrets (HS256, one a line, at least 32 bytes) with which the site identifies its customers. " +
			"A reload reads it again. Empty = all visitors are anonymous.",
	},
	{
		Name: "keep", deletes: true, field: func(c *Config) any { return &c.desk().Keep },
		Doc: "Time without a message after which a conversation is erased, such as `180d`; 0 = never. " +
			"It is required, except under `--dev`. The longest value among the voters applies.",
	},
}

// desks reads the list of desks.
func (r *yamlReader) desks(n *yaml.Node) {
	r.elements(listForm{key: supportKey, element: "desk", needs: "namespace, origins", table: deskTable}, n, func(c *Config, line int) {
		r.support, r.deskLines = append(r.support, *c.desk()), append(r.deskLines, line)
	})
}

// DeskKey returns the name of a key of the desk with index i, for Source and for errors.
func DeskKey(i int, key string) string { return fmt.Sprintf("%s[%d].%s", supportKey, i, key) }

// setDesks sets the desks of the file. If it has none, the desk of --dev stays.
func (c *Config) setDesks(file string, desks []Desk, lines []int) {
	if len(desks) > 0 {
		c.Support = desks
	}
	for i, line := range lines {
		if c.Dev && desks[i].Keep == noKeep {
			desks[i].Keep = devKeep
		}
		for _, k := range deskTable {
			c.sources[DeskKey(i, k.Name)] = Source{Layer: File, Name: file, Line: line}
		}
	}
}

// devDesks returns the desk of --dev, which any page on this machine may show.
func devDesks() []Desk {
	return []Desk{{Namespace: DevDesk, Origins: []string{"http://127.0.0.1:*", "http://localhost:*"}, Keep: devKeep}}
}

// support checks the desks.
func (v *validator) support() {
	for i, d := range v.c.Support {
		name := DeskKey(i, "namespace")
		switch {
		case !deskName.MatchString(d.Namespace):
			v.fail(name, "must be 1 to 60 letters, digits and . _ : -, and begin with a letter or digit")
		case d.Namespace == "chat":
			v.fail(name, "cannot be chat, the default namespace, because a desk needs its own; choose another name")
		case d.Namespace == "inbox", d.Namespace == "panel":
			v.fail(name, "cannot be %s, because /support/%[1]s/ is a page; choose another name", d.Namespace)
		case slices.ContainsFunc(v.c.Support[:i], func(o Desk) bool { return o.Namespace == d.Namespace }):
			v.fail(name, "%q is the namespace of another desk", d.Namespace)
		}
		if d.Keep == noKeep {
			v.fail(DeskKey(i, "keep"), "is required; write 180d to erase silent conversations after 180 days, as "+
				"earlier releases did, or 0 to keep them")
		}
		for _, o := range d.Origins {
			if !deskOrigin.MatchString(o) {
				v.fail(DeskKey(i, "origins"), "%q is not an origin such as https://shop.example, in lower case and without a path", o)
			}
		}
	}
}
