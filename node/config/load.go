package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/textfile"
)

// Options contains the sources of a configuration.
type Options struct {
	File  string   // path of the YAML file, "" = none
	More  []string // further files, each of which overrides those before it
	Env   []string // environment in the form of os.Environ
	Dev   bool     // --dev
	Flags []Option // flags for single keys, such as --data-dir
	Set   []string // "key=value" of each --set, in order

	HasLoginHook bool // the program that embeds the node checks logins
}

// Option is a flag that sets one key.
type Option struct{ Flag, Key, Value string }

// Load reads and merges the configuration. It reports all malformed, unknown and repeated values at once. In the
// result every key is set. Validate checks whether a node may run with it.
func Load(o Options) (*Config, error) {
	c, err := LoadPartly(o)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// LoadPartly is like Load, but beside an error it returns the values that it could read, so that the caller can report
// their faults too. The result is nil if the file as a whole is unreadable.
func LoadPartly(o Options) (*Config, error) {
	c := &Config{Dev: o.Dev, Auth: Auth{hasHook: o.HasLoginHook}, sources: make(map[string]Source)}
	for _, k := range table {
		if err := k.set(c, k.Default); err != nil {
			return nil, fmt.Errorf("built-in default of %s: %w", k.Name, err)
		}
	}
	if o.Dev {
		c.Support = devDesks()
		for _, k := range table {
			if k.Dev == nil {
				continue
			}
			if err := k.set(c, *k.Dev); err != nil {
				return nil, fmt.Errorf("--dev default of %s: %w", k.Name, err)
			}
			c.sources[k.Name] = Source{Layer: DevDefault}
		}
	}
	var all []assignment
	var errs []error
	isParsed := true
	for _, name := range append([]string{o.File}, o.More...) {
		if name == "" {
			continue
		}
		data, err := os.ReadFile(name)
		if err != nil {
			return nil, &Error{Source: Source{Layer: File, Name: name}, Msg: reason(err)}
		}
		r := readYAML(name, textfile.UTF8(data))
		all, errs = append(all, r.found...), append(errs, r.errs...)
		c.setLists(r)
		c.misread, isParsed = append(c.misread, r.misread()...), isParsed && r.isParsed
	}
	env, envErrs := readEnv(o.Env)
	flags, flagErrs := readFlags(o)
	for _, a := range slices.Concat(all, env, flags) {
		if err := a.key.set(c, a.text); err != nil {
			errs = append(errs, &Error{Source: a.src, Key: a.key.Name, Msg: err.Error()})
			continue
		}
		c.sources[a.key.Name] = a.src
	}
	slices.SortStableFunc(errs, byLine)
	err := errors.Join(slices.Concat(errs, envErrs, flagErrs)...)
	if !isParsed {
		return nil, err
	}
	c.inheritLimits()
	c.applyACME()
	return c, errors.Join(err, c.fill())
}

// setLists replaces the lists of mappings that a file sets, and keeps the others.
func (c *Config) setLists(r *yamlReader) {
	if slices.Contains(r.lists, webhooksKey) {
		c.Webhooks, c.hookLines = r.hooks, r.hookLines
		c.sources[webhooksKey] = Source{Layer: File, Name: r.name}
	}
	if slices.Contains(r.lists, providersKey) {
		c.setProviders(r.name, r.providers)
	}
	if slices.Contains(r.lists, supportKey) {
		if c.Source(DeskKey(0, "namespace")).Layer == File { // the desk of --dev stays
			c.Support = nil
		}
		c.setDesks(r.name, r.support, r.deskLines)
	}
}

// Source returns the source of the key's value.
func (c *Config) Source(key string) Source { return c.sources[key] }

// Changed returns the keys whose values differ between two configurations, separated into those that a reload applies
// and those that need a restart. A key that names a file is not included if only the content of the file changed.
func Changed(old, now *Config) (reload, restart []*Key) {
	for _, k := range table {
		switch {
		case k.Value(old) == k.Value(now):
		case k.Reload:
			reload = append(reload, k)
		default:
			restart = append(restart, k)
		}
	}
	return reload, restart
}

// inheritLimits gives a limit of plain topics the value of the general limit, if the operator has set only that.
func (c *Config) inheritLimits() {
	inherits := func(key, from string) bool {
		_, own := c.sources[key]
		source, general := c.sources[from]
		if general && !own {
			c.sources[key] = source
		}
		return general && !own
	}
	l := &c.Limits
	if inherits("limits.plain_message", "limits.message") {
		l.PlainMessage = l.Message
	}
	if inherits("limits.plain_filters", "limits.filters_per_session") {
		l.PlainFilters = l.FiltersPerSession
	}
}

// fill sets the values that depend on the machine, and closes the listeners that are "off".
func (c *Config) fill() error {
	for _, bind := range []*string{
		&c.Listeners.MQTT.Bind, &c.Listeners.MQTTS.Bind, &c.Listeners.Web.Bind, &c.Listeners.Ops.Bind, &c.ACME.Bind,
	} {
		if strings.EqualFold(*bind, "off") {
			*bind = ""
		}
	}
	if c.Node.Name != "" {
		return nil
	}
	host, err := os.Hostname()
	if err != nil {
		return &Error{Key: "node.name", Msg: fmt.Sprintf("not set, and the host has no name: %s", reason(err))}
	}
	c.Node.Name = host
	return nil
}

// readEnv reads the variables with "__" in their name. Other names that start with MADANG_ are not keys:
// orchestrators create such variables for a service named madang. An empty variable counts as not set.
func readEnv(environ []string) (all []assignment, errs []error) {
	for _, kv := range environ {
		name, text, ok := strings.Cut(kv, "=")
		if !ok || text == "" || !strings.HasPrefix(name, envPrefix) || !strings.Contains(name, "__") {
			continue
		}
		src := Source{Layer: Env, Name: name}
		path := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, envPrefix), "__", "."))
		k := byName[path]
		if k == nil || k.Env() != name {
			msg := "unknown key"
			if near := nearestKey(path); near != "" {
				msg += fmt.Sprintf(" (did you mean %s?)", byName[near].Env())
			}
			errs = append(errs, &Error{Source: src, Msg: msg})
			continue
		}
		all = append(all, assignment{k, text, src})
	}
	slices.SortFunc(all, func(a, b assignment) int { return cmp.Compare(a.src.Name, b.src.Name) })
	slices.SortFunc(errs, func(a, b error) int { return cmp.Compare(a.Error(), b.Error()) })
	return all, errs
}

func readFlags(o Options) (all []assignment, errs []error) {
	for _, f := range o.Flags {
		k := byName[f.Key]
		if k == nil {
			errs = append(errs, &Error{Source: Source{Layer: Flag, Name: f.Flag}, Key: f.Key, Msg: "unknown key"})
			continue
		}
		all = append(all, assignment{k, f.Value, Source{Layer: Flag, Name: f.Flag}})
	}
	for _, s := range o.Set {
		name, text, ok := strings.Cut(s, "=")
		name = strings.TrimSpace(name)
		src := Source{Layer: Flag, Name: "--set " + name}
		k := byName[name]
		switch {
		case !ok:
			errs = append(errs, &Error{Source: src, Msg: "want key=value"})
		case k == nil:
			msg := "unknown key"
			if near := nearestKey(name); near != "" {
				msg += fmt.Sprintf(" (did you mean %s?)", near)
			}
			errs = append(errs, &Error{Source: src, Msg: msg})
		default:
			all = append(all, assignment{k, text, src})
		}
	}
	return all, errs
}

func byLine(a, b error) int {
	ea, okA := errors.AsType[*Error](a)
	eb, okB := errors.AsType[*Error](b)
	if !okA || !okB {
		return 0
	}
	return cmp.Or(cmp.Compare(ea.Source.Layer, eb.Source.Layer), cmp.Compare(ea.Source.Line, eb.Source.Line))
}

// reason returns the last part of a file error: "no such file or directory" without operation and path.
func reason(err error) string {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		return path.Err.Error()
	}
	return err.Error()
}
