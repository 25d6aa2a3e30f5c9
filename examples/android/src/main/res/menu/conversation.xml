<?xml version="1.0" encoding="utf-8"?>
<menu xmlns:android="http://schemas.android.com/apk/res/android">
  <item android:id="@+id/search" android:title="@string/search" android:icon="@drawable/search" android:showAsAction="ifRoom"/>
</menu>
