package config

import (
	"fmt"
	"strings"
)

// namesInput reports whether the value of the key is the path of a file that a node reads.
func (k *Key) namesInput() bool {
	return strings.HasSuffix(k.Name, "_file") && k.Name != "node.pid_file"
}

// inputFile returns the path of the file that the key names in c, or "".
func (k *Key) inputFile(c *Config) string {
	if !k.namesInput() || (k.Name == "backup.key_file" && !c.Backup.HasKey()) {
		return ""
	}
	return k.Value(c)
}

// InputFiles returns the paths of all files that c names for reading, by key. That includes the elements of lists.
func (c *Config) InputFiles() map[string]string {
	paths := map[string]string{}
	add := func(prefix string, keys []*Key, from *Config) {
		for _, k := range keys {
			if path := k.inputFile(from); path != "" {
				paths[prefix+k.Name] = path
			}
		}
	}
	add("", table, c)
	for i := range c.Webhooks {
		add(fmt.Sprintf("%s[%d].", webhooksKey, i), webhookTable, &Config{Webhooks: c.Webhooks[i:]})
	}
	for i := range c.Push.Providers {
		add(fmt.Sprintf("%s[%d].", providersKey, i), providerTable, &Config{Push: Push{Providers: c.Push.Providers[i:]}})
	}
	for i := range c.Support {
		add(DeskKey(i, ""), deskTable, &Config{Support: c.Support[i:]})
	}
	return paths
}
