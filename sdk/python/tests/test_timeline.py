"""What later entries do to a message that the client holds."""

from madang._timeline import Timeline


def test_edit_drops_the_annotations_of_the_old_text():
    entry = {"room": "r", "n": 1, "ts": 1, "from": {"user": "ann"}}
    card = {"link": {"title": "Example"}}
    timeline = Timeline("r", 1, [entry | {"seq": 1, "type": "text", "data": {"text": "example.com"}, "annotations": card}])
    timeline.held = None  # as after its update
    assert timeline.rows[1]["annotations"] == card
    timeline.arrived(entry | {"seq": 2, "type": "edit", "target": 1, "data": {"text": "no link"}})
    assert timeline.rows[1]["data"] == {"text": "no link"}
    assert "annotations" not in timeline.rows[1]

    timeline.annotate(1, 1, card)  # for the old text
    assert "annotations" not in timeline.rows[1]
    timeline.annotate(1, 2, card)
    assert timeline.rows[1]["annotations"] == card
    timeline.annotate(1, 2, None)
    assert "annotations" not in timeline.rows[1]
