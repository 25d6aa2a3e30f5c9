/// All types of the broker's calls. Import it with a prefix, since Flutter also has names such as `Page`.
library;

export 'src/api/generated.dart';
