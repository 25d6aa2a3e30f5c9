<?xml version="1.0" encoding="utf-8"?>
<LinearLayout xmlns:android="http://schemas.android.com/apk/res/android"
    android:layout_width="match_parent" android:layout_height="wrap_content" android:orientation="vertical"
    android:paddingStart="16dp" android:paddingEnd="16dp" android:paddingTop="12dp" android:paddingBottom="12dp">
  <LinearLayout android:layout_width="match_parent" android:layout_height="wrap_content">
    <TextView android:id="@+id/writer" style="@style/Faint" android:layout_width="0dp" android:layout_weight="1"
        android:textColor="@color/accent" android:fontFamily="sans-serif-medium"/>
    <TextView android:id="@+id/time" style="@style/Faint" android:textSize="12sp"/>
  </LinearLayout>
  <TextView android:id="@+id/text" style="@style/Text" android:maxLines="2" android:ellipsize="end"/>
</LinearLayout>
