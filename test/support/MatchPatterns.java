import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** Prints for each pattern on standard input "invalid", or a 0 or 1 for each argument that it is matched with. */
public class MatchPatterns {
  public static void main(String[] values) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    for (String line; (line = input.readLine()) != null; ) {
      try {
        Pattern pattern = Pattern.compile(line);
        StringBuilder result = new StringBuilder();
        for (String value : values) result.append(pattern.matcher(value).matches() ? 1 : 0);
        System.out.println(result);
      } catch (PatternSyntaxException error) {
        System.out.println("invalid");
      }
    }
  }
}
