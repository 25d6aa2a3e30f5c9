package picture

import (
	"bytes"
	"context"
	"os/exec"
	"slices"
	"strconv"
)

const (
	// vipsVariable passes the path of libvips' command to a child.
	vipsVariable = "MADANG_CHILD_VIPS"
	// vipsPixels is the size from which libvips goes first. It reduces a JPEG while it reads it, in much less memory.
	vipsPixels = 24_000_000
)

// vipsTypes are the types that only libvips decodes.
var vipsTypes = []string{"image/heic", "image/heif", "image/avif"}

// vipsProgram is the path of libvips' command in a child; "" = none.
var vipsProgram string

// decodeByVips returns a picture upright, in sRGB and reduced, if the decoders of Go would do worse. They know no HEIF and no
// colour profiles, and need memory for all pixels. The command inherits the limits of the child.
func decodeByVips(file []byte, contentType string, look appearance, s shape) (_ source, ok bool) {
	losesColours := look.hasProfile && look.profile == nil && contentType != typeWebP
	isLarge := int64(look.stored.X)*int64(look.stored.Y) > vipsPixels
	if vipsProgram == "" || !slices.Contains(vipsTypes, contentType) && !losesColours && !isLarge {
		return source{}, false
	}
	side, crop := longerSide(look.stored), "none"
	if s == square {
		side, crop = squareSide, "centre"
	}
	ctx, cancel := context.WithTimeout(context.Background(), childTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, vipsProgram, "thumbnail_source", "[descriptor=0]", ".png[compression=0,strip]", strconv.Itoa(side),
		"--size", "down", "--crop", crop, "--export-profile", "srgb")
	cmd.Env = []string{"VIPS_BLOCK_UNTRUSTED=1", "VIPS_CONCURRENCY=1"}
	out := &headWriter{limit: 4 * maxAnswerBytes}
	cmd.Stdin, cmd.Stdout = bytes.NewReader(file), out
	endWithParent(cmd)
	if cmd.Run() != nil {
		return source{}, false
	}
	picture, err := decodePixels(out.head, typePNG)
	return picture, err == nil
}
