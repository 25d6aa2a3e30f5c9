// Command container turns a layer into Madang's image, without a container engine. scripts/package.sh runs it.
//
// It is a module of its own, so that Madang does not depend on its libraries.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

var settings = v1.Config{
	User:         "65532:65532",
	Env:          []string{"PATH=/usr/bin"},
	Entrypoint:   []string{"/usr/bin/madang"},
	Cmd:          []string{"serve", "--config", "/etc/madang/madang.yaml"},
	Volumes:      map[string]struct{}{"/var/lib/madang": {}},
	ExposedPorts: map[string]struct{}{"8443/tcp": {}, "8883/tcp": {}},
	Labels:       map[string]string{"org.opencontainers.image.licenses": "MIT"},
}

func main() {
	layer := flag.String("layer", "", "tar `file` with all files of the image")
	arch := flag.String("arch", "amd64", "`architecture` of the binary")
	reference := flag.String("name", "madang:latest", "`name` and tag of the image")
	created := flag.Int64("time", 0, "time of the image, in `seconds` since 1970")
	out := flag.String("out", "", "new `directory` for the image")
	version := flag.String("version", "", "`version` of the binary")
	flag.Parse()
	settings.Labels["org.opencontainers.image.version"] = *version
	image, err := build(*layer, *arch, v1.Time{Time: time.Unix(*created, 0).UTC()})
	if err == nil {
		err = write(image, *reference, *out)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "container:", err)
		os.Exit(1)
	}
}

func build(layerFile, arch string, created v1.Time) (v1.Image, error) {
	layer, err := tarball.LayerFromFile(layerFile, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err = mutate.ConfigFile(base, &v1.ConfigFile{
		OS: "linux", Architecture: arch, Created: created, Config: settings, RootFS: v1.RootFS{Type: "layers"},
	})
	if err != nil {
		return nil, err
	}
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: created}})
}

// write stores the image as an OCI layout. It adds the manifest.json that `docker load` reads.
func write(image v1.Image, reference, dir string) error {
	tag, err := name.NewTag(reference)
	if err != nil {
		return err
	}
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	names := map[string]string{"org.opencontainers.image.ref.name": tag.TagStr(), "io.containerd.image.name": reference}
	if err := path.AppendImage(image, layout.WithAnnotations(names)); err != nil {
		return err
	}
	manifest, err := image.Manifest()
	if err != nil {
		return err
	}
	blob := func(d v1.Descriptor) string { return "blobs/" + d.Digest.Algorithm + "/" + d.Digest.Hex }
	text, err := json.Marshal(tarball.Manifest{{
		Config: blob(manifest.Config), RepoTags: []string{reference}, Layers: []string{blob(manifest.Layers[0])},
	}})
	if err != nil {
		return err
	}
	return path.WriteFile("manifest.json", text, 0o644)
}
