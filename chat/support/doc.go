// Package support implements support desks. A visitor of a site writes in one private room, and the members of the room
// desk answer. The package has the calls that admit visitors, and the job that keeps the tickets and sends mail.
// Package hooks has the rights of visitors.
package support
