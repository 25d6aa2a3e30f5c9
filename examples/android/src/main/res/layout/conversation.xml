<?xml version="1.0" encoding="utf-8"?>
<LinearLayout xmlns:android="http://schemas.android.com/apk/res/android"
    android:layout_width="match_parent" android:layout_height="match_parent"
    android:orientation="vertical" android:fitsSystemWindows="true">
  <Toolbar android:id="@+id/toolbar" style="@style/Bar" android:contentInsetStartWithNavigation="0dp"
      android:navigationIcon="@drawable/back" android:navigationContentDescription="@string/back"/>
  <View style="@style/Line"/>
  <FrameLayout android:layout_width="match_parent" android:layout_height="0dp" android:layout_weight="1">
    <ListView android:id="@+id/list" android:layout_width="match_parent" android:layout_height="match_parent"
        android:divider="@null" android:listSelector="@android:color/transparent" android:stackFromBottom="true"/>
    <ImageButton android:id="@+id/newest" android:layout_width="48dp" android:layout_height="48dp"
        android:layout_gravity="bottom|end" android:layout_margin="12dp" android:visibility="gone" android:elevation="2dp"
        android:background="@drawable/field" android:src="@drawable/down" android:contentDescription="@string/newest"/>
  </FrameLayout>
  <TextView android:id="@+id/note" style="@style/Faint" android:layout_width="match_parent"
      android:paddingStart="24dp" android:paddingEnd="24dp" android:paddingTop="4dp" android:paddingBottom="4dp"/>
  <LinearLayout android:layout_width="match_parent" android:layout_height="wrap_content" android:gravity="bottom"
      android:paddingStart="4dp" android:paddingEnd="12dp" android:paddingBottom="10dp">
    <ImageButton android:id="@+id/attach" android:layout_width="48dp" android:layout_height="48dp"
        android:background="?android:attr/selectableItemBackgroundBorderless" android:src="@drawable/plus"
        android:contentDescription="@string/attach"/>
    <EditText android:id="@+id/draft" style="@style/Field" android:layout_width="0dp" android:layout_weight="1"
        android:hint="@string/message" android:inputType="textMultiLine|textCapSentences" android:maxLines="5"
        android:imeOptions="flagNoExtractUi"/>
    <ImageButton android:id="@+id/send" android:layout_width="48dp" android:layout_height="48dp" android:layout_marginStart="8dp"
        android:background="@drawable/button" android:src="@drawable/send" android:tint="@color/on_button"
        android:tintMode="src_in" android:contentDescription="@string/send"/>
  </LinearLayout>
</LinearLayout>
