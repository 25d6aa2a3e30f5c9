package s3

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLocations(t *testing.T) {
	for raw, want := range map[string]location{
		"https://s3.example.com/chat":                           {true, "s3.example.com", "chat", ""},
		"http://10.0.0.5:9000/chat/":                            {false, "10.0.0.5:9000", "chat", ""},
		"https://S3.example.com//chat/a//b/":                    {true, "s3.example.com", "chat", "a/b/"},
		"https://s3.eu-central-1.amazonaws.com/chat/eu":         {true, "s3.eu-central-1.amazonaws.com", "chat", "eu/"},
		"https://my.chat.s3.eu-central-1.amazonaws.com/staging": {true, "s3.eu-central-1.amazonaws.com", "my.chat", "staging/"},
		"https://chat.s3.amazonaws.com":                         {true, "s3.amazonaws.com", "chat", ""},
	} {
		if got, err := parseLocation(raw); got != want || err != nil {
			t.Errorf("%s: %+v, %v", raw, got, err)
		}
	}
	for raw, want := range map[string]string{
		"s3://chat/files":                        "must be https://HOST/BUCKET",
		"s3.example.com/chat":                    "must be https://HOST/BUCKET",
		"https://s3.example.com/":                "must name a bucket",
		"https://s3.example.com/a":               "not the name of a bucket",
		"https://id:hidden@s3.example.com/chat":  "must have no user",
		"https://id:1/hidden@s3.example.com/x":   "must have no user",
		"https://s3.example.com/chat?key=hidden": "must have no user, query",
	} {
		if _, err := parseLocation(raw); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: %v, want %q", raw, err, want)
		}
	}
}

// credentialFiles has the key ID with the secret a/b+c= in the forms that people have.
var credentialFiles = map[string]string{
	"profile of AWS":   "[other]\naws_access_key_id=X\naws_secret_access_key=Y\n\n[default]\naws_access_key_id = ID\naws_secret_access_key = a/b+c=\n",
	"only profile":     "[default]\nregion=eu\n[profile chat] # ours\n; a comment\nAWS_ACCESS_KEY_ID=ID ; new\n#aws_secret_access_key=old\naws_secret_access_key=a/b+c=",
	"Notepad":          "\ufeff[default]\r\naws_access_key_id=ID \r\naws_secret_access_key=a/b+c=\r\n",
	"shell":            "export AWS_ACCESS_KEY_ID=\"ID\"\nexport AWS_SECRET_ACCESS_KEY='a/b+c=' # keep it safe\nexport AWS_SESSION_TOKEN=\n",
	"PowerShell":       "$Env:AWS_ACCESS_KEY_ID=\"ID\"\r\n$Env:AWS_SECRET_ACCESS_KEY=\"a/b+c=\"\r\n",
	"rclone":           "[store]\ntype = s3\naccess_key_id = ID\nsecret_access_key = a/b+c=\n",
	"s3cmd":            "[default]\naccess_key = ID\nsecret_key = a/b+c=\n",
	"copied":           "Access Key: ID\nSecret Key: a/b+c=\n",
	"console of AWS":   "\ufeffAccess key ID,Secret access key\r\nID,a/b+c=\r\n",
	"spreadsheet":      "User name;Access key ID;Secret access key\nchat;\"ID\";a/b+c=\n;;\n",
	"tabs":             "Access key ID\tSecret access key\nID\ta/b+c=\n",
	"console of MinIO": `{"url":"http://localhost:9000","accessKey":"ID","secretKey":"a/b+c=","api":"s3v4"}`,
	"aws iam":          "{\n \"AccessKey\": {\n  \"AccessKeyId\": \"ID\",\n  \"SecretAccessKey\": \"a/b+c=\"\n }\n}\n",
}

func TestCredentials(t *testing.T) {
	read := func(text string) (accessKey, error) {
		file := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return readCredentials(file)
	}
	for name, text := range credentialFiles {
		if got, err := read(text); got != (accessKey{"ID", "a/b+c="}) || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, err := read("aws_access_key_id=ID\naws_secret_access_key=S\naws_session_token=T=="); got != (accessKey{"ID", "S", "T=="}) {
		t.Errorf("with a session token: %q, %v", got, err)
	}
	for text, want := range map[string]string{
		"":                     "must have the lines",
		"hidden":               "must have the lines",
		"ID:hidden":            "must have the lines",
		"secret_key=hidden":    "must have the lines",
		`{"secretKey":"hidden`: "not valid JSON",
		"[a]\naccess_key=A\nsecret_key=hidden\n[b]\naccess_key=B\nsecret_key=hidden": "several keys",
		"Access key ID,Secret access key\nA,hidden\nB,hidden":                        "several keys",
		"access_key=A\nsecret_key=“hidden”":                                          "outside ASCII",
		"access_key=A\nsecret_key=${hidden}":                                         "a variable",
	} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func FuzzCredentials(f *testing.F) {
	for _, text := range credentialFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		key, err := parseCredentials(text)
		if err == nil && (key[fieldID] == "" || key[fieldSecret] == "" || strings.ContainsAny(strings.Join(key[:], ""), " \r\n")) {
			t.Fatalf("%q", key)
		}
	})
}

func FuzzLocation(f *testing.F) {
	f.Add("https://chat.s3.amazonaws.com/a/../b")
	f.Add("http://[::1]:9000/chat/a%20b/")
	f.Fuzz(func(t *testing.T, raw string) {
		l, err := parseLocation(raw)
		if err == nil && (l.host == "" || l.bucket == "" || strings.Contains("/"+l.prefix, "//") || !strings.HasSuffix("/"+l.prefix, "/")) {
			t.Fatalf("%+v", l)
		}
	})
}
