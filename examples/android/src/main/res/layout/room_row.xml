<?xml version="1.0" encoding="utf-8"?>
<LinearLayout xmlns:android="http://schemas.android.com/apk/res/android"
    android:layout_width="match_parent" android:layout_height="wrap_content" android:gravity="center_vertical"
    android:paddingStart="16dp" android:paddingEnd="16dp" android:paddingTop="12dp" android:paddingBottom="12dp">
  <TextView android:id="@+id/avatar" android:layout_width="48dp" android:layout_height="48dp"
      android:background="@drawable/pill" android:gravity="center" android:importantForAccessibility="no"
      android:textColor="@android:color/white" android:textSize="20dp" android:fontFamily="sans-serif-medium"/>
  <LinearLayout android:layout_width="0dp" android:layout_height="wrap_content" android:layout_weight="1"
      android:layout_marginStart="14dp" android:orientation="vertical">
    <LinearLayout android:layout_width="match_parent" android:layout_height="wrap_content">
      <TextView android:id="@+id/title" style="@style/Text" android:layout_width="0dp" android:layout_weight="1"
          android:maxLines="1" android:ellipsize="end" android:fontFamily="sans-serif-medium"/>
      <TextView android:id="@+id/time" style="@style/Faint" android:layout_marginStart="8dp" android:textSize="12sp"/>
    </LinearLayout>
    <LinearLayout android:layout_width="match_parent" android:layout_height="wrap_content" android:layout_marginTop="2dp">
      <TextView android:id="@+id/preview" style="@style/Faint" android:layout_width="0dp" android:layout_weight="1"
          android:maxLines="1" android:ellipsize="end" android:textSize="14sp"/>
      <TextView android:id="@+id/waiting" style="@style/Faint" android:layout_marginStart="8dp" android:textColor="@color/accent"/>
      <TextView android:id="@+id/refused" style="@style/Faint" android:layout_marginStart="8dp" android:textColor="@color/danger"/>
      <TextView android:id="@+id/unread" style="@style/Text" android:layout_marginStart="8dp"
          android:minWidth="20dp" android:minHeight="20dp" android:paddingStart="6dp" android:paddingEnd="6dp"
          android:background="@drawable/pill" android:gravity="center"
          android:textColor="@color/on_accent" android:textSize="12sp" android:fontFamily="sans-serif-medium"/>
    </LinearLayout>
  </LinearLayout>
</LinearLayout>
