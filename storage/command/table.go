package command

import (
	"reflect"

	"github.com/madang-chat/madang/storage/since"
)

// row describes one kind of command.
type row struct {
	kind      byte // number in the log, never reused
	since     int  // first level that has the command
	alone     bool // the command must be the only one in its log entry
	fillsDisk bool // see FillsDisk
	typ       reflect.Type
	empty     func() Command
}

func kind[T any, P interface {
	*T
	Command
}](number byte, level int) row {
	return row{kind: number, since: level, typ: reflect.TypeFor[P](), empty: func() Command { return P(new(T)) }}
}

const kindAppend = 1

// table lists all commands.
var table = []row{
	fillsDisk(kind[Append](kindAppend, 1)),
	fillsDisk(kind[RoomCreate](2, 1)),
	fillsDisk(kind[RoomSet](3, 1)),
	kind[RoomDelete](4, 1),
	fillsDisk(kind[Join](5, 1)),
	kind[Leave](6, 1),
	kind[FollowUp](7, 1),
	kind[Take](8, 1),
	kind[Drop](9, 1),
	kind[Subscribe](10, 1),
	kind[Release](11, 1),
	kind[SavePositions](12, 1),
	kind[Expire](13, 1),
	kind[FireWill](14, 1),
	kind[NodeUp](15, 1),
	kind[Trim](16, 1),
	kind[ForgetCIDs](17, 1),
	kind[Secret](18, 1),
	kind[NodeLost](19, 1),
	kind[Moderate](20, 1),
	kind[Marks](21, 1),
	kind[SetChoices](120, 3),
	kind[SetState](22, 1),
	kind[ExpireMessages](23, 3),
	kind[ForgetUser](24, 3),
	kind[Clear](125, 3),
	kind[PutUser](40, 1),
	kind[DeleteUser](41, 1),
	kind[DeletePage](42, 1),
	kind[Logout](43, 1),
	kind[Renew](44, 2),
	fillsDisk(kind[PutSettings](45, 2)),
	fillsDisk(kind[SeeUsers](110, 3)),
	fillsDisk(kind[Contact](50, 1)),
	kind[Block](51, 1),
	kind[InboxRead](52, 1),
	kind[Active](60, 1),
	kind[SetPush](61, 1),
	kind[DropPush](150, 3),
	kind[EndDevice](62, 1),
	fillsDisk(kind[PutDeviceKeys](63, 2)),
	kind[FeedHooks](70, 1),
	kind[SaveHookPositions](71, 1),
	kind[FeedTrim](72, 1),
	kind[FeedDead](73, 1),
	kind[FeedRetry](74, 1),
	kind[Remind](210, 5),
	kind[Import](80, 1),
	fillsDisk(kind[AddFile](140, 3)),
	kind[SetAvatar](141, 3),
	kind[AbandonFile](142, 3),
	kind[DropFiles](143, 3),
	kind[PostponeDeletions](195, 5),

	fillsDisk(kind[PlainPublish](100, 2)),
	kind[PlainComplete](101, 2),
	kind[PlainSubscribe](102, 2),
	kind[PlainSave](103, 2),
	kind[PlainTrim](104, 2),
	kind[Claimed](kindClaimed, 3),
	alone(kind[PlainCount](106, 3)),
	kind[PlainDrain](107, 3),
	alone(kind[PlainEvict](108, 3)),
	kind[PlainForgetLoss](109, 3),
	kind[ReadThread](115, 3),
	kind[SetRules](130, 3),
	kind[Decline](131, 3),
	fillsDisk(kind[Report](160, 3)),
	kind[ResolveReport](161, 3),
	kind[DropReports](162, 3),
	kind[RemoveMembers](170, 4),
	kind[EndRestrictions](171, 4),
	fillsDisk(alone(kind[Migrate](172, 4))),
	alone(kind[DecideGuests](247, 8)),
	kind[Place](173, 4),
	alone(kind[DropNamespace](174, 4)),
	fillsDisk(kind[ImportHistory](175, 4)),
	kind[EndStream](176, 4),
	fillsDisk(kind[AddKeyPackages](177, 4)),
	kind[ClaimKeyPackage](178, 4),
	kind[DeclareRetention](180, 8),
	kind[SetRetention](181, 8),
	kind[EndRetentionWait](182, 8),
	kind[PutNamespace](183, 8),
	alone(kind[CountUsage](184, 8)),
	kind[Hold](185, 8),
	kind[ResumeDeletion](186, 8),
	kind[NoteBackup](190, 5),
	fillsDisk(kind[RoomPut](200, 5)),
	fillsDisk(kind[ChangeMembers](201, 9)),
	kind[FillChild](202, 9),
	fillsDisk(kind[Annotate](203, 9)),
	kind[DeleteMessages](230, 6),
	kind[PublishDeletions](231, 7),
	kind[SSOLogin](232, 7),
	kind[SSORefresh](233, 7),
	kind[SSOEnd](234, 7),
	kind[SSOFailure](235, 8),
	kind[Skip](196, 8),
	kind[AllowSkipped](197, 8),
	alone(kind[RepairImports](198, 8)),
	alone(kind[CorrectTime](225, 6)),
	// RaiseLevel belongs to level 1, because it leads from level 1 to 2. Package cluster proposes it once all members
	// know the new level.
	alone(kind[RaiseLevel](90, 1)),
	alone(kind[Compare](91, 2)),
}

func alone(r row) row {
	r.alone = true
	return r
}

func fillsDisk(r row) row {
	r.fillsDisk = true
	return r
}

// rows finds a row by its number, kinds a number by the type of the struct.
var rows, kinds = index(table)

func index(table []row) (rows [256]*row, kinds map[reflect.Type]byte) {
	kinds = map[reflect.Type]byte{}
	for i := range table {
		r := &table[i]
		rows[r.kind] = r
		kinds[r.typ] = r.kind
	}
	return rows, kinds
}

// Alone reports whether an encoded command must be the only one in its log entry.
func Alone(data []byte) bool {
	return len(data) > 1 && rows[data[1]] != nil && rows[data[1]].alone
}

// Since returns the first level that has the kind of an encoded command. For a kind or version that this build does not
// know, it returns a level above Newest.
func Since(data []byte) int {
	if len(data) < 2 || data[0] == 0 {
		return since.First // damaged; Decode returns the error
	}
	if r := rows[data[1]]; r != nil && data[0] == version {
		if r.kind == kindClaimed {
			if _, cmd, ok := cutClaim(data); ok {
				return max(r.since, Since(cmd))
			}
		}
		return r.since
	}
	return since.Newest + 1
}

// KindOf returns the number of a command's kind in the log.
func KindOf(c Command) byte { return kinds[reflect.TypeOf(c)] }
