// Package story makes each kind of entry, event and result on a node, in simulated time.
//
//   - The chapters are in rooms_test.go, people_test.go and operations_test.go.
//   - schemas_test.go checks all that the node sends against its OpenAPI and AsyncAPI documents.
//   - kinds_test.go fails for a kind of entry, event or call that no chapter makes.
//   - recording_test.go compares the story with testdata/story/story.json, which the tests of the clients play.
//   - examples_test.go takes the examples of the reference from that recording.
//
// After a change, run: make story
package story
