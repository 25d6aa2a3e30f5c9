package command

// WriterOf returns the user who writes with a command. User is "" for what a suspended namespace must still take:
// sessions with their marks and push tokens, logins, logouts, holds, an admin's erasures,
// and the jobs of the leader and of a support desk.
func WriterOf(cmd Command) (writer UserKey) {
	switch c := unwrap(cmd).(type) {
	case *Take, *Renew, *SSOLogin, *Hold:
	case *Append:
		writer = c.From.in(c.Room)
	case *SetState:
		writer = c.From.in(c.Room)
	case *Leave:
		writer = c.By.in(c.Room)
	case *Decline:
		writer = c.By.in(c.Room)
	case *Import:
		writer = c.By.in(c.Room)
	case *ImportHistory:
		writer = c.By.in(c.Room)
	case *PutUser:
		writer = UserKey{NS: c.Key.NS, User: c.By.User}
	case *DeleteUser:
		if !c.By.Admin {
			writer = UserKey{NS: c.Key.NS, User: c.By.User}
		}
	case interface{ Actor() UserKey }:
		writer = c.Actor()
	}
	if writer.User == SupportUser {
		return UserKey{}
	}
	return writer
}
