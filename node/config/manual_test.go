package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

const manualHead = `# Configuration

<!-- Generated from node/config. After a change run: go generate ./node/config -->

This page has a section for each key. A value comes from the first of these that has one:

1. a flag: ` + "`--set key=value`" + `, which can be repeated, or a short form such as ` + "`--data-dir`" + `
2. the environment: ` + "`MADANG_LISTENERS__MQTT__BIND`" + ` for ` + "`listeners.mqtt.bind`" + `.
   An empty variable counts as not set
3. the file given with ` + "`--config`" + `. If you repeat the flag, a later file overrides an earlier one key by key,
   and replaces a list as a whole
4. the defaults of ` + "`--dev`" + `, if it is given
5. the default

The file is YAML. The dots of a key are levels in it. An unknown key, a repeated key or a wrong value is an error that
names the line. A line that YAML probably reads otherwise than you meant gets a warning at startup and from
` + "`madang config`" + `. Examples are typographic quotes and variables.
All files that the configuration names can be saved with a byte order mark, or as UTF-16 with one.

` + "```" + `yaml
listeners:
  mqtt:
    bind: "127.0.0.1:1884"
` + "```" + `

Durations are written as ` + "`500ms`, `30s`, `72h` or `30d`, sizes as `1024`, `256KiB`, `16MiB` or `1GB`" + `.
A list is a YAML list, or text with commas.
The address of a listener is ` + "`host:port`, `:port` for all addresses, or `off`" + `.

` + "`madang config`" + ` prints every key with its value and source, and omits the parts of URLs that may be secret.
` + "`madang config --check`" + ` prints all errors and warnings at once, and nothing else.
On a terminal it also names the [checked file](../operate/operations.md#one-node).
With an invalid configuration ` + "`madang serve`" + ` exits with code 78.
SIGHUP reads the file again, and an invalid file changes nothing. The section of each key says whether a change takes
effect on SIGHUP, or only at the next start.

## Access from other machines

Without ` + "`--dev`" + ` nobody can use a node without a login.
A listener beyond loopback needs ` + "`auth.users_file` or a key in `auth.jwt`" + `,
and either TLS or ` + "`trusted_proxies`" + `.
The ops listener needs ` + "`token_file` or `client_ca_file`" + `.
` + "`--dev`" + ` accepts everybody and therefore listens only on loopback.
` + "`auth.trust_network: true`" + ` lifts these rules.

## Risks

A node refuses to start with an unsafe set-up, and the error says how to fix it. To run with a risk on purpose,
list its name. ` + "`--dev`" + ` accepts all risks.

` + "```" + `yaml
node:
  accept_risks: [clear_passwords] # the clients are in a VPN
` + "```" + `

| risk | cause |
|---|---|
`

const manualLimits = `0 switches a limit off. Each refusal names its key, as in
"A user sends at most 50 messages a second; slow down (limits.messages_per_second)".

* **Announced** is where the CONNACK has the limit for MQTT 5 clients.
* **Above the limit** has the reason code of MQTT 5 and the [error code](errors.md#error-codes).
  A PUBACK of MQTT 3.1.1 has no codes.
* Rates hold for each node: a user, room or address on three nodes can send three times as much.
* A limit that SIGHUP changes also changes for open connections. Only what their CONNACK announced stays.
* ` + "`/metrics`" + ` has the value of each limit (` + "`madang_limit`" + `) and how often it had an effect
  (` + "`madang_limit_refusals_total`" + `).
`

// manualLists are the lists of the file, with the keys of their elements.
var manualLists = []struct {
	name, text, example string
	keys                []*Key
}{
	{
		name: webhooksKey, keys: webhookTable,
		text: fmt.Sprintf("It has at most %d elements. SIGHUP applies a change.", maxWebhooks),
		example: `webhooks:
  - name: push
    url: https://push.example.com/madang
    secret_file: /etc/madang/push.secret
    namespaces: [chat]
    events: ["message.*", "member.*"]`,
	},
	{
		name: providersKey, keys: providerTable,
		text: "[Push](../features/push.md) has examples. SIGHUP applies a change.",
	},
	{
		name: supportKey, keys: deskTable,
		text: "Each element is a support desk. All nodes need the same list, and a change needs a restart. " +
			"Without one, `--dev` has the desk `" + DevDesk + "`.",
		example: `support:
  - namespace: shop
    origins: [https://shop.example]
    keep: 180d`,
	},
}

// TestMarkdown checks that docs/reference/configuration.md has a section for each key.
func TestMarkdown(t *testing.T) {
	var body strings.Builder
	var links []string
	begin := func(section string) {
		links = append(links, fmt.Sprintf("[`%s`](#%s)", section, strings.ReplaceAll(section, ".", "")))
		fmt.Fprintf(&body, "\n## %s\n", section)
	}
	for i, k := range table {
		if i == 0 || k.Section() != table[i-1].Section() {
			begin(k.Section())
			if k.Section() == "limits" {
				body.WriteString("\n" + manualLimits)
			}
		}
		describeKey(&body, k.Name, k)
		change := "at the next start"
		if k.Reload {
			change = "on SIGHUP"
		}
		fmt.Fprintf(&body, "* A change takes effect: %s\n* Environment: `%s`\n", change, k.Env())
	}
	for _, list := range manualLists {
		begin(list.name)
		fmt.Fprintf(&body, "\nThis is a list in the file; there is no flag or variable for it. %s\n", list.text)
		if list.example != "" {
			fmt.Fprintf(&body, "\n```yaml\n%s\n```\n", list.example)
		}
		for _, k := range list.keys {
			describeKey(&body, list.name+"[]."+k.Name, k)
		}
	}
	index := "\n## Sections\n\n" + strings.Join(links, ",\n") + "\n"
	var risks strings.Builder
	for _, risk := range slices.Sorted(maps.Keys(riskCauses)) {
		fmt.Fprintf(&risks, "| `%s` | %s |\n", risk, riskCauses[risk])
	}
	golden(t, "../../docs/reference/configuration.md", []byte(manualHead+risks.String()+index+body.String()))
}

// describeKey writes the heading and the description of a key, and begins the list of its properties.
func describeKey(b *strings.Builder, name string, k *Key) {
	value := func(text string) string {
		if text == "" {
			return "empty"
		}
		return "`" + text + "`"
	}
	kind := k.Kind()
	if k.OneOf != nil {
		kind = "one of `" + strings.Join(k.OneOf, "`, `") + "`"
	}
	fmt.Fprintf(b, "\n### `%s`\n\n%s\n\n* Type: %s\n* Default: %s\n", name, k.Doc, kind, value(k.Default))
	if k.Dev != nil {
		fmt.Fprintf(b, "* Default with `--dev`: %s\n", value(*k.Dev))
	}
	if k.Shown != "" {
		fmt.Fprintf(b, "* Announced: %s\n", k.Shown)
	}
	if k.Over != "" {
		fmt.Fprintf(b, "* Above the limit: %s\n", k.Over)
	}
}
