package walk

// generators has a row for each call of the node's table. The type generator explains the fields.
var generators map[string]generator

// Some effects make further calls, so the table cannot be the variable's initial value.
func init() {
	generators = map[string]generator{
		// Accounts and logins
		"whoami":         {},
		"auth.renew":     {params: "token"},
		"session.set":    {params: "backlog=20 focus=rooms?"},
		"logout":         {params: "user?", weight: 4, by: selfOrAdmins, prepare: chooseLogout, then: recordLogout},
		"register_token": {params: "user? ttl=seconds?", by: admins, then: keepRegisterToken},
		"user.register":  {params: "password name?", weight: 10, by: admins, prepare: chooseNewUser, then: recordPassword},
		"user.set":       {params: "user name?", weight: 4, by: selfOrAdmins, prepare: chooseChange, then: recordChange},
		"user.delete":    {params: "user mode", weight: 4, by: selfOrAdmins, then: recordUserDeletion},
		"user.get":       {params: "user"},
		"user.search":    {params: "q?"},
		"user.export":    {params: "user", weight: 3, by: selfOrAdmins},
		"profiles":       {params: "users"},
		"password.link": {
			params: "user reset=true? name? rooms? ttl=seconds?", weight: 6, by: admins,
			then: keepPasswordLink, afterRefusal: checkRefusedLink,
		},
		"password.check": {prepare: choosePasswordLink},
		"password.set":   {params: "password", weight: 4, prepare: choosePasswordLink, then: recordUsedLink},
		"settings.get":   {},
		"settings.set":   {params: "settings"},

		// Devices
		"devices.list":      {},
		"devices.listOf":    {params: "user", by: admins},
		"devices.kick":      {params: "device", weight: 2, then: recordRemovedDevice},
		"devices.kickOf":    {params: "user device", by: admins, then: recordRemovedDevice},
		"devices.kickAll":   {params: "except=device?", then: recordRemovedDevices},
		"devices.kickAllOf": {params: "user except=device?", by: admins, then: recordRemovedDevices},
		"devices.push":      {params: "device provider token=push"},
		"keys.set":          {params: "device keys", weight: 8},
		"keys.get":          {params: "user"},
		"keys.upload":       {params: "device packages last_resort=keys?", weight: 10},
		"keys.claim":        {params: "user device?", weight: 6, then: recordClaim},
		"signal":            {params: "user data=whisper"},
		"push.get":          {},
		"push.send":         {params: "user title=whisper", by: admins, refusedSince: "no push provider is configured"},

		// People
		"contacts.list":   {},
		"contacts.add":    {params: "user", weight: 2},
		"contacts.remove": {params: "user"},
		"blocks.list":     {},
		"blocks.add":      {params: "user"},
		"blocks.remove":   {params: "user"},
		"inbox":           {weight: 2, by: anybody},
		"inbox.read":      {params: "seq=1"},
		"presence.get":    {},
		"presence.room":   {params: "room"},
		"presence.list":   {params: "room"},
		"occupancy":       {by: admins},

		// Viewers behind a CDN
		"recent":         {params: "room", weight: 3, by: anybody},
		"recent.first":   {params: "room", weight: 3, by: anybody, then: compareFirstPage},
		"viewers.report": {params: "room id=20", by: anybody},
		"viewers.cheer":  {params: "room name=key", by: writers},

		// Rooms
		"home":               {},
		"rooms.list":         {},
		"list.set":           {params: "room pinned=bool archived=bool? hidden=bool? marked_unread=bool?"},
		"push.room":          {params: "room notify"},
		"room.search":        {},
		"room.create":        {params: "kind name?", weight: 6, by: anybody, prepare: chooseNewRoom, then: recordNewRoom},
		"room.put":           {params: putParams, weight: 8, by: admins, prepare: chooseManagedRoom, then: recordPut},
		"room.get":           {params: "room", by: anybody},
		"room.set":           {params: setParams, weight: 4, by: moderators, prepare: admitGuests, then: recordSet},
		"room.delete":        {params: "room", weight: 3, by: moderators, then: recordRoomDeletion},
		"room.join":          {params: "room", weight: 4, by: anybody, then: recordJoining},
		"room.leave":         {params: "room", weight: 2, then: recordLeaving},
		"room.clear":         {params: "room seq?", weight: 4},
		"room.invite":        {params: onUser, weight: 6, by: moderators, prepare: chooseUsers, then: recordInvitation},
		"room.invitations":   {params: "room", by: moderators},
		"invitations.list":   {},
		"invitations.remove": {params: "room"},
		"members":            {params: "room"},
		"state.get":          {params: "room key", by: anybody},
		"state.set":          {params: "room key data=text", weight: 2, then: readStateBack},

		// Messages
		"message.post":   {params: "room cid?", weight: 40, by: writers, prepare: chooseMessage, then: recordMessage},
		"publish":        {weight: 3, by: writers, prepare: choosePublish},
		"publish.bulk":   {prepare: chooseBulk},
		"history":        {params: "room", weight: 3, by: anybody},
		"search":         {params: "q?", weight: 2, by: anybody},
		"sync":           {params: "rooms=positions", by: anybody},
		"events":         {params: "room after=position? wait=1", by: anybody},
		"replay":         {params: "room"},
		"reactions":      {params: "room seq", about: exists},
		"read":           {params: "room seq", weight: 2, about: exists},
		"threads.list":   {params: "room", by: anybody},
		"threads.read":   {params: "room thread=seq seq", about: exists},
		"broadcast.post": {params: "data=news", by: admins},
		"broadcast.list": {},
		"message.annotate": {
			params: "room seq if_ver=seq?", weight: 14, by: admins, about: exists,
			prepare: chooseAnnotations, then: recordAnnotations,
		},

		// Streams
		"message.stream": {
			params: "room ttl=seconds?", weight: 3,
			prepare: choosePlainBody, then: recordMessage, afterRefusal: recordEarlyPieces,
		},
		"stream.start": {params: streamParams, weight: 10, then: recordStream},
		"stream.get":   {params: "room seq", weight: 2, by: anybody, about: isOpen},
		"stream.stop":  {params: "room seq", by: moderators, about: isOpen, then: recordStreamEnd},
		"stream.end": {
			params: "room seq interrupted=bool?", weight: 6, by: writer, about: isOpen,
			prepare: chooseWholeText, then: recordStreamEnd,
		},

		// Moderation
		"mod.delete":      {params: "room seq", weight: 4, by: moderators, about: exists, then: recordMessageDeletion},
		"mod.freeze":      {params: "room reason=text?", by: moderators, then: recordFreeze},
		"mod.unfreeze":    {params: "room reason=text?", weight: 3, by: moderators, then: recordFreeze},
		"mod.slow":        {params: "room seconds=slow", weight: 2, by: moderators, then: recordSlowMode},
		"mod.min_level":   {params: "room level", weight: 2, by: moderators, then: recordMinLevel},
		"mod.no_repeats":  {params: "room on=bool?", weight: 2, by: moderators, then: recordNoRepeats},
		"mod.clear":       {params: "room seconds=hour reason=text?", weight: 3, by: moderators, then: recordClear},
		"mod.mute":        {params: muteParams, weight: 3, by: moderators, prepare: chooseWriter, then: recordMute},
		"mod.unmute":      {params: "room", weight: 3, by: moderators, prepare: chooseMutedUser, then: recordUnmute},
		"mod.ban":         {params: banParams, weight: 5, by: moderators, then: recordBan},
		"mod.unban":       {params: onUser, weight: 3, by: moderators, then: recordUnban},
		"mod.kick":        {params: onUser, weight: 3, by: moderators, prepare: chooseUsers, then: recordKick},
		"mod.role":        {params: "room user role", weight: 2, by: moderators},
		"mod.pin":         {params: "room seq on=bool?", by: moderators, about: exists},
		"mod.announce":    {params: "room text", by: moderators},
		"mod.bans":        {params: "room", by: moderators},
		"mod.mutes":       {params: "room", by: moderators},
		"mod.audit":       {params: "room", weight: 2, by: moderators},
		"report":          {params: "room seq reason=offence text=remark?", weight: 8, about: exists, then: checkReport},
		"reports.list":    {params: "room?", weight: 3, by: moderators},
		"reports.resolve": {params: "room seq action note=text?", by: moderators, about: isReported, then: recordDecision},

		// Files
		"files.upload":       {params: "room name=text", weight: 5, prepare: chooseFile, then: attachFile},
		"files.append":       {params: "room name=text", prepare: chooseFileBytes, then: attachFile},
		"files.put":          {params: "room name=text", prepare: chooseFilePart, then: attachFile},
		"files.download":     {params: "room id=file", by: anybody, about: hasFile},
		"files.get":          {params: "room id=file", by: anybody, about: hasFile, then: checkFilePart},
		"files.thumb":        {params: "room id=file", about: hasFile},
		"files.links":        {params: "room ids=files", weight: 3, about: hasFile, then: keepFileLink},
		"files.list":         {params: "room", by: anybody},
		"files.quota":        {},
		"user.avatar.set":    {params: "user", by: selfOrAdmins, prepare: choosePicture, then: recordAvatar},
		"user.avatar.remove": {params: "user", by: selfOrAdmins},
		"room.avatar.set":    {params: "room", by: moderators, prepare: choosePicture},
		"room.avatar.remove": {params: "room", by: moderators},
		"avatar.get":         {prepare: chooseAvatar},

		// Exports and imports
		"room.export":   {params: "room", weight: 6, by: moderators, then: checkExport},
		"room.import":   {weight: 4, by: admins, prepare: chooseHistory, then: recordHistory},
		"imports.list":  {by: admins},
		"imports.check": {params: "source", by: admins},

		// Holds
		"room.hold":    {params: "room", weight: 8, by: admins, prepare: fillRoom, then: recordHold},
		"room.release": {weight: 3, by: admins, prepare: chooseHeldRoom, then: recordRelease},
		"holds.list":   {by: admins},

		// Tenants. suspendBriefly also calls namespaces.put.
		"namespaces.put":    {weight: 3, by: admins, prepare: chooseUserLimit, then: recordUserLimit},
		"namespaces.usage":  {params: "namespace", by: admins},
		"namespaces.export": {params: "namespace", weight: 2, by: admins},
		"service_keys.list": {by: admins},

		// The support desk
		"support.get":         {params: "desk"},
		"support.visitor":     {params: "desk", prepare: callWithoutLogin, then: keepVisitor},
		"support.unsubscribe": {params: "desk token", refusedSince: "only a mail has its token"},

		// Administration
		"namespace.get": {},
		"namespace.set": {
			params: "accept_invitations=bool? write_to_strangers=strangers? find_users=finds invite? " +
				"forbidden_words=words? on_forbidden=filter? edit_window=window",
			weight: 6, by: admins, then: recordRules,
		},
		"retention.get": {by: admins},
		"retention.set": {
			params: "confirm=bool?", weight: 3, by: admins, prepare: chooseRetention, then: recordRetention,
		},
		"retention.confirm":     {by: admins, prepare: chooseWaitingRetention, then: recordConfirmation},
		"retention.withdraw":    {by: admins, then: recordWithdrawal},
		"cluster.namespaces":    {by: admins},
		"cluster.namespace.set": {prepare: chooseTenantState, then: recordTenantState},
		"cluster.owners":        {by: admins},
		"cluster.owners.take":   {by: admins, prepare: confirmTakeover},
		"webhooks":              {by: admins},
		"webhooks.dead":         {params: "name=webhook", by: admins},
		"webhooks.retry":        {params: "name=webhook", by: admins},
		"clients":               {by: admins},
		"user.events":           {params: "user", by: admins},
		"trace":                 {params: "user seconds=1", by: admins},
		"message.delivery":      {params: "room seq user", by: admins},
		"room.access":           {params: "room user", by: admins},
	}
}
