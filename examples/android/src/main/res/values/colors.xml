<?xml version="1.0" encoding="utf-8"?>
<resources>
  <bool name="is_light">true</bool>
  <color name="accent">#1C5FD1</color>
  <color name="on_accent">#FFFFFF</color>
  <color name="on_accent_faint">#DCE8FC</color>
  <color name="page">#FFFFFF</color>
  <color name="surface">#EEF1F6</color>
  <color name="text">#171B22</color>
  <color name="text_faint">#5B6472</color>
  <color name="danger">#B3261E</color>
  <color name="highlight">#40FFC107</color>
  <color name="placeholder">#33808080</color>
  <integer-array name="avatars">
    <item>0xFF1C5FD1</item>
    <item>0xFF0B7A69</item>
    <item>0xFF8A46C2</item>
    <item>0xFFB85410</item>
    <item>0xFFBB2F68</item>
  </integer-array>
</resources>
