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

Most nodes need only [the usual keys](#the-usual-keys). The [sections](#sections) list all keys.

## The usual keys

`

// usualKeys are the keys that most installations set, in the order in which an operator meets them.
var usualKeys = []string{
	"node.data_dir", "listeners.web.bind", "listeners.mqtts.bind", "acme.domain", "listeners.web.trusted_proxies",
	"listeners.web.origins", "listeners.web.pages", "auth.users_file", "auth.admins", "auth.register",
	"auth.service_keys_file", "auth.jwt.hmac_secret_file", "auth.jwt.jwks_url", "auth.guest", "rooms.retention.age",
	"files.s3.url", "backup.url", "push.contact", "cluster.join", "cluster.secret_file",
}

const manualRules = `
## Set a key

A value comes from the first of these that has one:

1. a flag: ` + "`--set key=value`" + `, which can be repeated, or a short form such as ` + "`--data-dir`" + `
2. the environment: ` + "`MADANG_LISTENERS__MQTT__BIND`" + ` for ` + "`listeners.mqtt.bind`" + `,
   in capitals and with two underscores for each dot. An empty variable counts as not set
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
SIGHUP reads the file again, and an invalid file changes nothing. SIGHUP applies the keys that have a "yes" in the
column **reload**. The other keys need a restart.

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
	reloads             bool // SIGHUP applies a change
}{
	{
		name: webhooksKey, keys: webhookTable, reloads: true,
		text: fmt.Sprintf("It has at most %d elements.", maxWebhooks),
		example: `webhooks:
  - name: push
    url: https://push.example.com/madang
    secret_file: /etc/madang/push.secret
    namespaces: [chat]
    events: ["message.*", "member.*"]`,
	},
	{
		name: providersKey, keys: providerTable, reloads: true,
		text: "[Push](../features/push.md) has examples.",
	},
	{
		name: supportKey, keys: deskTable,
		text: "Each element is a support desk. All nodes need the same list. " +
			"Without one, `--dev` has the desk `" + DevDesk + "`.",
		example: `support:
  - namespace: shop
    origins: [https://shop.example]
    keep: 180d`,
	},
}

const keysHead = "\n| key | type | default | reload | description |\n|---|---|---|---|---|\n"

// TestMarkdown checks that docs/reference/configuration.md has a row for each key.
func TestMarkdown(t *testing.T) {
	var page, body strings.Builder
	page.WriteString(manualHead + "| key | default | description |\n|---|---|---|\n")
	for _, name := range usualKeys {
		k := Lookup(name)
		if k == nil {
			t.Fatalf("usualKeys names %s, which does not exist", name)
		}
		fmt.Fprintf(&page, "| [`%s`](#%s) | %s | %s |\n", name, k.Section(), valueCell(k.Default), k.Doc)
	}
	page.WriteString(manualRules)
	for _, risk := range slices.Sorted(maps.Keys(riskCauses)) {
		fmt.Fprintf(&page, "| `%s` | %s |\n", risk, riskCauses[risk])
	}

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
			body.WriteString(keysHead)
		}
		body.WriteString(keyRow(k.Name, k, k.Reload))
	}
	for _, list := range manualLists {
		begin(list.name)
		fmt.Fprintf(&body, "\nThis is a list in the file; there is no flag or variable for it. %s\n", list.text)
		if list.example != "" {
			fmt.Fprintf(&body, "\n```yaml\n%s\n```\n", list.example)
		}
		body.WriteString(keysHead)
		for _, k := range list.keys {
			body.WriteString(keyRow(list.name+"[]."+k.Name, k, list.reloads))
		}
	}
	fmt.Fprintf(&page, "\n## Sections\n\n%s\n%s", strings.Join(links, ",\n"), body.String())
	golden(t, "../../docs/reference/configuration.md", []byte(page.String()))
}

// keyRow returns the row of a key below keysHead. The site's search and internal/test/frozen parse these rows.
func keyRow(name string, k *Key, reloads bool) string {
	kind, reload, text := k.Kind(), "", k.Doc
	if k.OneOf != nil {
		kind = "one of `" + strings.Join(k.OneOf, "`, `") + "`"
	}
	if reloads {
		reload = "yes"
	}
	if k.Dev != nil {
		text += " Default with `--dev`: " + valueCell(*k.Dev) + "."
	}
	if k.Shown != "" {
		text += " **Announced:** " + k.Shown + "."
	}
	if k.Over != "" {
		text += " **Above the limit:** " + k.Over + "."
	}
	text = strings.ReplaceAll(text, "|", `\|`)
	return fmt.Sprintf("| `%s` | %s | %s | %s | %s |\n", name, kind, valueCell(k.Default), reload, text)
}

func valueCell(text string) string {
	if text == "" {
		return "empty"
	}
	return "`" + text + "`"
}
