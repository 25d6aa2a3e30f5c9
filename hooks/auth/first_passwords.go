package auth

// firstPasswordPrefix marks a line of the users file whose user a node registers at its start, unless the log knows them.
// The registered password then counts, so the user can change it. Mosquitto and older releases take it for a comment.
const firstPasswordPrefix = "#first-password "

// FirstPasswordLine returns the line of a users file that registers a user with a password.
func FirstPasswordLine(name string, password []byte) ([]byte, error) {
	f := NewUsersFile("")
	err := f.Set(name, password)
	return append([]byte(firstPasswordPrefix), f.Bytes()...), err
}

// FirstPasswords returns the hashes of the users to register, by their names in the users file.
func (c *Chain) FirstPasswords() map[string]string {
	if users := c.files.Load().users; users != nil {
		return users.firstHashes
	}
	return nil
}

// HasFirstPassword reports whether the line of a user only registers them.
func (f *UsersFile) HasFirstPassword(name string) bool {
	return f.Has(name) && f.lines[f.byName[name]].firstHash != ""
}
