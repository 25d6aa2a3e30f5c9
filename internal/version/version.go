// Package version has the number of the release.
package version

// Release is the number of the newest release that this source contains. scripts/version.sh reads it from this line.
const Release = "0.8.0"
