// Package desk tests the tickets of a support desk. Whole nodes serve visitors and operators, in simulated time.
package desk
