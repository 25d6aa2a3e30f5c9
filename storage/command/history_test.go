package command

import "testing"

func TestLimitsOfHistoryStayOutOfTheLogAtLevel2(t *testing.T) {
	for _, cmd := range []Command{
		&Clear{},
		&RoomSet{HideHistory: new(bool)},
		&Import{Lines: []ImportLine{{Room: &ImportRoom{HistoryFrom: 1}}}},
		&Import{Lines: []ImportLine{{Room: &ImportRoom{}}, {Member: &ImportMember{Member: Member{Cleared: 1}}}}},
	} {
		for level := 2; level <= 3; level++ {
			node := &countingNode{}
			NodeLog{Node: node, Level: func() int { return level }}.Propose(cmd, Ignore)
			if node.proposed != level-2 {
				t.Errorf("%+v is proposed %d times at level %d", cmd, node.proposed, level)
			}
		}
	}
}
