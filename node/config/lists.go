package config

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// listForm describes a list of mappings, which only the file can set.
type listForm struct {
	key     string
	element string // the name of an element in errors
	needs   string // required keys
	table   []*Key
}

// isList reports whether a key is a list of mappings.
func isList(name string) bool {
	return name == webhooksKey || name == providersKey || name == supportKey
}

// elements reads a list, and calls add for each element with its line.
func (r *yamlReader) elements(form listForm, n *yaml.Node, add func(c *Config, line int)) {
	if isNull(n) {
		return
	}
	r.lists = append(r.lists, form.key)
	if n.Kind != yaml.SequenceNode {
		r.fail(n.Line, form.key, "must be a list; each element begins with `- %s:`", form.table[0].Name)
		return
	}
	for i, el := range n.Content {
		at := fmt.Sprintf("%s[%d]", form.key, i)
		if el.Kind != yaml.MappingNode || el.Anchor != "" {
			r.fail(el.Line, at, "must be a mapping with the keys of a %s: %s", form.element, form.needs)
			continue
		}
		add(r.element(form, at, el), el.Line)
	}
}

// element reads one element of a list into an empty Config, with the same strict checks as the rest of the file.
func (r *yamlReader) element(form listForm, at string, n *yaml.Node) *Config {
	c := new(Config)
	for _, k := range form.table {
		if k.deletes && k.Default == "" { // Validate requires a value.
			k.field(c) // creates the element
		} else if err := k.set(c, k.Default); err != nil {
			r.fail(n.Line, at+"."+k.Name, "%s", err)
		}
	}
	lines := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, val := n.Content[i], n.Content[i+1]
		name := at + "." + key.Value
		j := slices.IndexFunc(form.table, func(k *Key) bool { return k.Name == key.Value })
		first, twice := lines[key.Value]
		switch {
		case key.Kind != yaml.ScalarNode || key.Tag == "!!merge" || key.Anchor != "" || val.Anchor != "" || val.Kind == yaml.AliasNode:
			r.fail(key.Line, at, "anchors, aliases and merged keys are not supported")
			continue
		case j < 0:
			msg := "unknown key"
			var names []string
			for _, k := range form.table {
				names = append(names, k.Name)
			}
			if near := nearest(key.Value, names); near != "" {
				msg += fmt.Sprintf(" (did you mean %s?)", near)
			}
			r.fail(key.Line, name, "%s", msg)
			continue
		case twice:
			r.fail(key.Line, name, "is already set in line %d; remove one of the two, or begin the next %s with `- `", first, form.element)
			continue
		}
		lines[key.Value] = key.Line
		k := *form.table[j]
		k.Name = name
		had := len(r.found)
		if r.value(&k, val); len(r.found) == had {
			continue
		}
		text := r.found[had].text
		r.found = r.found[:had]
		if err := k.set(c, text); err != nil {
			r.fail(key.Line, name, "%s", err)
		}
	}
	return c
}
