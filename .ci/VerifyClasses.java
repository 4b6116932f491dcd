/** Has the JVM verify every class in a directory, which must be first on the class path. */
void main(String[] arguments) throws Exception {
  Path classes = Path.of(arguments[0]);
  List<Path> files;
  try (Stream<Path> all = Files.walk(classes)) {
    files = all.filter(Files::isRegularFile).toList();
  }
  for (Path file : files) {
    String name = classes.relativize(file).toString().replace(".class", "").replace('/', '.');
    // Reflection links a class, and so verifies it, without running its initializer.
    var _ = Class.forName(name, false, ClassLoader.getSystemClassLoader()).getDeclaredMethods();
  }
  IO.println("ok: " + files.size() + " classes are valid");
}
