import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Prints the public names of the sources in the directory of the first argument. It only parses them, so it needs no library. */
final class JavaNames {
  private JavaNames() {}

  public static void main(String[] args) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (Stream<Path> all = Files.walk(Path.of(args[0]));
        StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      List<Path> sources = all.filter(path -> path.toString().endsWith(".java")).collect(Collectors.toList());
      JavacTask task = (JavacTask) compiler.getTask(null, files, null, null, null, files.getJavaFileObjectsFromPaths(sources));
      for (CompilationUnitTree unit : task.parse()) {
        for (Tree type : unit.getTypeDecls()) {
          print(unit.getPackageName().toString(), type, false);
        }
      }
    }
  }

  private static void print(String outer, Tree tree, boolean inInterface) {
    if (tree instanceof ClassTree type && isPublic(type.getModifiers(), inInterface)) {
      String path = outer + "." + type.getSimpleName();
      System.out.println(path + ": " + type.getKind());
      type.getImplementsClause().forEach(base -> System.out.println(path + " implements " + base));
      if (type.getExtendsClause() != null) {
        System.out.println(path + " extends " + type.getExtendsClause());
      }
      boolean isInterface = type.getKind() == Tree.Kind.INTERFACE || type.getKind() == Tree.Kind.ANNOTATION_TYPE;
      type.getMembers().forEach(member -> print(path, member, isInterface));
    } else if (tree instanceof MethodTree method && isPublic(method.getModifiers(), inInterface)) {
      String path = outer + "." + method.getName()
          + method.getParameters().stream().map(JavaNames::typeOf).collect(Collectors.joining(", ", "(", ")"));
      String result = method.getReturnType() == null ? "" : ": " + method.getReturnType();
      String thrown = method.getThrows().isEmpty() ? "" : " throws " + method.getThrows();
      System.out.println(path + result + thrown + staticOf(method.getModifiers()));
      if (method.getDefaultValue() != null) {
        System.out.println(path + " is optional");
      }
    } else if (tree instanceof VariableTree field && isPublic(field.getModifiers(), inInterface)) {
      System.out.println(outer + "." + field.getName() + ": " + field.getType() + staticOf(field.getModifiers()));
    }
  }

  private static String typeOf(VariableTree parameter) {
    String type = parameter.getType().toString();
    return parameter.toString().contains("...") ? type.replaceFirst("\\[]$", "...") : type;
  }

  private static String staticOf(ModifiersTree modifiers) {
    return modifiers.getFlags().contains(Modifier.STATIC) ? ", static" : "";
  }

  private static boolean isPublic(ModifiersTree modifiers, boolean inInterface) {
    return modifiers.getFlags().contains(Modifier.PUBLIC)
        || modifiers.getFlags().contains(Modifier.PROTECTED)
        || inInterface && !modifiers.getFlags().contains(Modifier.PRIVATE);
  }
}
