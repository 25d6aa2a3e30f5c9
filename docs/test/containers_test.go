//go:build unix && real

package docs_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/tool"
)

// manifest has the fields of Kubernetes objects that the test uses.
type manifest struct {
	Kind string
	Data map[string]string
	Spec struct {
		Template struct {
			Spec struct{ Containers []container }
		}
	}
}

type container struct {
	Args []string
	Env  []struct{ Name, Value string }
}

// pod is a node whose ports stay the same at each start.
type pod struct {
	ports  map[string]string // addresses by the ports of the manifest
	output process.Output
	stop   func()
}

// kubernetes simulates the manual's kubectl commands, with processes for pods and directories for volumes.
type kubernetes struct {
	t                *testing.T
	dir, binary      string
	bucket, password string
	token            string // of the admin; it stays valid after a restore
	config           string // of the ConfigMap
	node             container
	pods             [3]pod
}

func (k *kubernetes) check(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *kubernetes) read(path string) []byte {
	k.t.Helper()
	content, err := os.ReadFile(path)
	k.check(err)
	return content
}

// follow runs the first block of commands below a heading.
func (k *kubernetes) follow(heading string) {
	_, section, _ := strings.Cut(string(k.read("operate/containers.md")), "# "+heading+"\n")
	block := regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindStringSubmatch(section)[1]
	local := strings.NewReplacer("\\\n", "",
		"https://chat.example.com", "https://"+k.pods[0].ports["8443"]+" --cafile fullchain.pem")
	for line := range strings.SplitSeq(local.Replace(block), "\n") {
		out := k.shell(`kubectl() { echo "$@"; }; ` + line)
		if strings.HasPrefix(line, "kubectl ") {
			k.kubectl(strings.TrimSpace(out))
		} else if m := regexp.MustCompile(`password: (\w+)`).FindStringSubmatch(out); m != nil {
			k.password = m[1]
		}
	}
}

func (k *kubernetes) shell(script string) string {
	k.t.Helper()
	cmd := exec.CommandContext(k.t.Context(), "bash", "-ec", script)
	cmd.Dir = k.dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(k.binary)+":"+os.Getenv("PATH"), "PASSWORD="+k.password)
	out, err := cmd.CombinedOutput()
	if err != nil {
		k.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func (k *kubernetes) kubectl(line string) {
	args := strings.Fields(line)
	is := func(prefix string) bool { return strings.HasPrefix(line, prefix) }
	switch {
	case is("create secret generic madang "):
		k.shell("mkdir etc")
		for _, arg := range args[4:] {
			if path, ok := strings.CutPrefix(arg, "--from-file="); ok {
				k.shell("find " + path + " -type f -exec cp {} etc ';'")
			} else {
				literal := strings.Split(arg, "=")
				k.shell("echo " + literal[2] + " >etc/" + literal[1])
			}
		}
	case is("apply -f "):
		k.apply(map[string]string{
			"dist/madang-kubernetes.yaml": "madang.yaml", "dist/madang-kubernetes-restore.yaml": "restore.yaml",
		}[args[2]])
	case is("delete pvc "): // a claim is deleted only when its pod has ended
		for i := range k.pods {
			if volume := fmt.Sprint("data-madang-", i); strings.Contains(line, volume) {
				k.pods[i].stop()
				k.check(os.RemoveAll(filepath.Join(k.dir, volume)))
			}
		}
	case is("delete pod madang-"):
		i, err := strconv.Atoi(strings.TrimPrefix(args[2], "madang-"))
		k.check(err)
		k.startPod(i)
	case line == "scale statefulset madang --replicas=0":
		for i := range k.pods {
			k.pods[i].stop()
		}
	case line == "scale statefulset madang --replicas=3":
		k.startPods()
	case line == "rollout status statefulset madang":
		k.awaitVoters()
	case strings.HasSuffix(line, "madang-restore"): // apply has waited for the Job
	default:
		k.t.Fatalf("the test cannot simulate kubectl %s", line)
	}
}

func (k *kubernetes) apply(file string) {
	for objects := yaml.NewDecoder(bytes.NewReader(k.read("../deploy/kubernetes/" + file))); ; {
		var m manifest
		err := objects.Decode(&m)
		if errors.Is(err, io.EOF) {
			return
		}
		k.check(err)
		switch m.Kind {
		case "ConfigMap":
			k.config = m.Data["madang.yaml"]
		case "StatefulSet":
			k.node = m.Spec.Template.Spec.Containers[0]
			k.startPods()
		case "Job":
			job := m.Spec.Template.Spec.Containers[0]
			if out, err := k.command(0, job, job.Args...).CombinedOutput(); err != nil {
				k.t.Fatalf("the Job has failed: %v\n%s", err, out)
			}
		}
	}
}

// command prepares the program of a container on the volume of node i. Only paths and addresses differ from a pod.
func (k *kubernetes) command(i int, c container, args ...string) *exec.Cmd {
	name, ports := fmt.Sprint("madang-", i), k.pods[i].ports
	changes := []string{
		"/etc/madang", k.dir + "/etc", "https://s3.example.com/my-backups/chat", k.bucket,
		`"dns:madang-nodes:7946"`, k.pods[0].ports["7946"] + ", " + k.pods[1].ports["7946"] + ", " + k.pods[2].ports["7946"],
	}
	for port, address := range ports {
		changes = append(changes, `":`+port+`"`, address)
	}
	file := filepath.Join(k.dir, name+".yaml")
	k.check(os.WriteFile(file, []byte(strings.NewReplacer(changes...).Replace(k.config)), 0o600))
	cmd := exec.Command(k.binary)
	for _, arg := range args {
		cmd.Args = append(cmd.Args, strings.Replace(arg, "/etc/madang/madang.yaml", file, 1))
	}
	cmd.Env = []string{"MADANG_NODE__NAME=" + name, "TMPDIR=/read-only"}
	for _, variable := range c.Env {
		if variable.Value != "" {
			cmd.Env = append(cmd.Env, variable.Name+"="+variable.Value)
		}
	}
	cmd.Env = append(cmd.Env, "MADANG_CLUSTER__ADVERTISE="+ports["7946"], "MADANG_NODE__DATA_DIR="+k.dir+"/data-"+name,
		"MADANG_LIMITS__DISK_RESERVE=0", "MADANG_LIMITS__DISK_FREE=64MiB")
	return cmd
}

func (k *kubernetes) startPods() {
	for i := range k.pods {
		k.startPod(i)
	}
}

func (k *kubernetes) startPod(i int) {
	p, cmd := &k.pods[i], k.command(i, k.node, "serve", "--config", "/etc/madang/madang.yaml")
	cmd.Stderr = &p.output
	k.check(cmd.Start())
	p.stop = func() { // a node may have ended, or end with an error, after its removal
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	}
	k.t.Cleanup(p.stop)
}

// request returns the response of a node to the admin, or "" after a failure.
func (k *kubernetes) request(i int, method, path, body string) string {
	url := "https://" + k.pods[i].ports["8443"] + "/api/v1" + path
	r, err := http.NewRequestWithContext(k.t.Context(), method, url, strings.NewReader(body))
	k.check(err)
	if k.token != "" {
		r.Header.Set("Authorization", "Bearer "+k.token)
	}
	r.Header.Set("Content-Type", "application/json")
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices {
		return ""
	}
	return string(content)
}

func (k *kubernetes) logIn() {
	sim.EventuallyWithBackoff(k.t, "the admin logs in", func() bool {
		var login struct{ Token string }
		response := k.request(0, http.MethodPost, "/auth/login", fmt.Sprintf(`{"user":"admin","password":%q}`, k.password))
		err := json.Unmarshal([]byte(response), &login)
		k.token = login.Token
		return err == nil
	})
}

// await repeats a request until its response has the text this many times.
func (k *kubernetes) await(i int, method, path, body, text string, count int) {
	k.t.Helper()
	sim.EventuallyWithBackoff(k.t, fmt.Sprintf("%s of node %d has %s", path, i, text), func() bool {
		return strings.Count(k.request(i, method, path, body), text) >= count
	})
}

func (k *kubernetes) awaitVoters() {
	k.t.Helper()
	for i := range k.pods {
		k.await(i, http.MethodGet, "/cluster", "", `"voter":true,"up":true`, len(k.pods))
	}
}

// awaitBackup writes until the backup covers the time of the call.
func (k *kubernetes) awaitBackup() {
	due := time.Now().Add(time.Second)
	sim.EventuallyWithBackoff(k.t, "the backup has the message", func() bool {
		k.request(0, http.MethodPost, "/rooms/other/messages", `{"data":"later"}`)
		list, _ := k.command(0, k.node, "restore", "--list", "--config", "/etc/madang/madang.yaml").Output() // fails at first
		_, rest, _ := strings.Cut(string(list), " to ")
		last, _, _ := strings.Cut(rest, ",")
		end, err := time.Parse(time.RFC3339, last)
		return err == nil && end.After(due)
	})
}

// TestStepsForKubernetes follows containers.md through the first start, a lost volume and a restore.
func TestStepsForKubernetes(t *testing.T) {
	t.Parallel()
	tool.Find(t, "openssl")
	bucket := s3test.Start(t)
	k := &kubernetes{t: t, dir: t.TempDir(), binary: built(t) + "/bin/madang", bucket: bucket.URL}
	for i := range k.pods {
		k.pods[i].ports = map[string]string{}
		for _, port := range []string{"8443", "8883", "8081", "7946"} {
			k.pods[i].ports[port] = porttest.Free(t)
		}
		t.Cleanup(func() {
			if text := k.pods[i].output.String(); t.Failed() {
				t.Logf("madang-%d wrote:\n%s", i, text[max(0, len(text)-3000):])
			}
		})
	}
	k.shell(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=chat -out fullchain.pem -keyout privkey.pem \
		-addext subjectAltName=DNS:chat.example.com,IP:127.0.0.1`)
	k.check(os.Rename(bucket.CredentialsFile, filepath.Join(k.dir, "backup.credentials")))

	k.follow("Kubernetes")
	k.logIn()
	k.awaitVoters()
	for _, room := range []string{"lobby", "other"} {
		sim.EventuallyWithBackoff(t, "the room exists", func() bool {
			k.request(0, http.MethodPost, "/rooms", `{"room":"`+room+`"}`)
			return k.request(0, http.MethodGet, "/rooms/"+room, "") != ""
		})
	}
	k.await(0, http.MethodPost, "/rooms/lobby/messages", `{"data":"keep me"}`, `"seq"`, 1)

	k.follow("Replace a lost volume")
	k.await(2, http.MethodGet, "/rooms/lobby/messages", "", "keep me", 1)

	k.awaitBackup()
	k.follow("Restore the backup")
	for i := range k.pods {
		k.await(i, http.MethodGet, "/rooms/lobby/messages", "", "keep me", 1)
	}
	k.await(1, http.MethodPost, "/rooms/lobby/messages", `{"data":"after the restore"}`, `"seq"`, 1)
}
