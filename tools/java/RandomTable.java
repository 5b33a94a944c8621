import java.io.IOException;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import org.apache.hadoop.hbase.HConstants;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.util.Bytes;

/**
 * Fills a table that has the families "cf" and "late" as an application might.
 *
 * Prints a line of "name/kind/SQL types" for the key and the columns, and then each row in the text format of COPY,
 * after its label, which the cell cf:label holds too.  The last columns are those of OtherWriters, with the SQL type
 * "other".
 */
final class RandomTable {
    private static final int COLUMNS = 12;
    private static final int OTHER_COLUMNS = 6;
    private static final long START_MS = 1704067200000L;
    private static final DateTimeFormatter ISO =
        DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);

    private static final class Kind {
        final String name;
        final String types;
        final IntFunction<Object> values;

        Kind(String name, String types, IntFunction<Object> values) {
            this.name = name;
            this.types = types;
            this.values = values;
        }
    }

    private final Random random;
    private final OtherWriters others;
    private final int rows;

    RandomTable(long seed) {
        random = new Random(new Random(seed).nextLong());
        others = new OtherWriters(new Random(new Random(~seed).nextLong()));
        rows = 50 + random.nextInt(550);
    }

    private String pick(String... words) {
        return words[random.nextInt(words.length)];
    }

    private Instant instant() {
        return Instant.ofEpochMilli(START_MS + random.nextInt() * 7L);
    }

    private static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }

    private byte[] noise(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private Kind key() {
        Kind[] kinds = {
            new Kind("int_key", "integer", i -> i * 3 - 20),
            new Kind("long_key", "bigint", i -> 1000L * i),
            new Kind("digit_key", "text", i -> "" + i),
            new Kind("padded_key", "text", i -> format("%08d", i)),
            new Kind("delimited_key", "text", i -> "device" + i / 20 + "#" + (START_MS + i)),
            new Kind("uuid_key", "text", i -> UUID.nameUUIDFromBytes(noise(16)).toString()),
            new Kind("date_key", "date", i -> LocalDate.ofEpochDay(19000 + i).toString()),
            new Kind("time_key", "timestamptz", i -> ISO.format(Instant.ofEpochMilli(START_MS + 777L * i))),
            new Kind("pair_key", "bytea", i -> Bytes.add(Bytes.toBytes(i / 10), Bytes.toBytes(i % 10))),
        };
        return kinds[random.nextInt(kinds.length)];
    }

    private Kind column() {
        int size = (int) Math.pow(10, 1 + random.nextInt(6));
        Kind[] kinds = {
            new Kind("short", "smallint", i -> (short) (random.nextInt(Math.min(size, 30000)) - 3)),
            new Kind("int", "integer", i -> random.nextInt(size)),
            new Kind("signed", "integer", i -> random.nextInt(size * 1000) - size * 500),
            new Kind("billion", "integer", i -> 1000000000 + random.nextInt(size * 300)),
            new Kind("seconds", "integer", i -> (int) instant().getEpochSecond()),
            new Kind("constant", "integer", i -> size),
            new Kind("long", "bigint", i -> (long) (random.nextGaussian() * size * size)),
            new Kind("counter", "bigint", i -> i < rows * 0.8 ? 0L : i),
            new Kind("hash", "bigint", i -> random.nextLong()),
            new Kind("snowflake", "bigint", i -> (instant().toEpochMilli() - 1288834974657L) << 22 | i),
            new Kind("orderId", "bigint", i -> START_MS + (long) i * size + random.nextInt(size)),
            new Kind("createdAt", "timestamptz,bigint", i -> instant().toEpochMilli()),
            new Kind("rating", "real", i -> random.nextInt(size) / 10f),
            new Kind("float", "real", i -> random.nextFloat() * size),
            new Kind("gaussian", "real", i -> (float) random.nextGaussian()),
            new Kind("double", "double precision", i -> random.nextGaussian() * size),
            new Kind("latitude", "double precision", i -> 48 + random.nextDouble()),
            new Kind("discount", "double precision", i -> i < rows * 0.8 ? 0 : 0.15),
            new Kind("flag", "boolean", i -> random.nextInt(5) == 0),
            new Kind("price", "numeric", i -> BigDecimal.valueOf(random.nextInt(size * 10) - size, 2)),
            new Kind("decimal", "numeric", i -> BigDecimal.valueOf(random.nextDouble() * size)),
            new Kind("digits", "bigint", i -> "" + (random.nextInt(size) - 2)),
            new Kind("amount", "numeric", i -> format("%.2f", random.nextDouble() * size)),
            new Kind("printed", "numeric,double precision", i -> "" + random.nextDouble() * size * size),
            new Kind("truth", "boolean", i -> "" + random.nextBoolean()),
            new Kind("date", "date", i -> instant().toString().substring(0, 10)),
            new Kind("iso", "timestamptz", i -> ISO.format(instant())),
            new Kind("instant", "timestamptz", i -> instant().toString()),
            new Kind("zoned", "timestamptz", i -> instant().atOffset(ZoneOffset.ofHours(i % 5 - 2)).toString()),
            new Kind("hive", "timestamp", i -> ISO.format(instant()).replace('T', ' ').replaceAll("\\.?0{0,3}Z", "")),
            new Kind("nano", "text", i -> instant().plusNanos(1 + random.nextInt(999)).toString()),
            new Kind("uuid", "uuid", i -> UUID.nameUUIDFromBytes(noise(16)).toString()),
            new Kind("json", "text", i -> "{\"n\":" + i + ",\"a\":[1.0]}"),
            new Kind("log", "text", i -> "[INFO] step " + i),
            new Kind("zip", "text", i -> format("%05d", 9800 + random.nextInt(90000))),
            new Kind("phone", "text", i -> format("%09d", 99000000 + random.nextInt(900000000))),
            new Kind("version", "text", i -> "1." + random.nextInt(13)),
            new Kind("four", "text", i -> pick("DONE", "Anna", "open", "FAIL", "1234")),
            new Kind("eight", "text", i -> pick("APPROVED", "CANCELED", "Brisbane", "@example")),
            new Kind("latin", "bytea",
                i -> pick("Bonn", "Bern", "Genf", "K\u00f6ln", "Ch\u00fcr").getBytes(StandardCharsets.ISO_8859_1)),
            new Kind("protobuf", "bytea",
                i -> new byte[] {8, (byte) random.nextInt(128), 16, (byte) random.nextInt(128)}),
            new Kind("digest", "bytea", i -> noise(16)),
        };
        return kinds[random.nextInt(kinds.length)];
    }

    private static byte[] bytes(Object value) {
        return value instanceof Short ? Bytes.toBytes((short) value)
            : value instanceof Integer ? Bytes.toBytes((int) value)
            : value instanceof Long ? Bytes.toBytes((long) value)
            : value instanceof Float ? Bytes.toBytes((float) value)
            : value instanceof Double ? Bytes.toBytes((double) value)
            : value instanceof Boolean ? Bytes.toBytes((boolean) value)
            : value instanceof BigDecimal ? Bytes.toBytes((BigDecimal) value)
            : value instanceof String ? Bytes.toBytes((String) value) : (byte[]) value;
    }

    private static String shown(Object value) {
        return value instanceof byte[] ? "\\\\x" + Bytes.toHex((byte[]) value) : value.toString();
    }

    /**
     * Writes and prints the rows.  Half of the column names give no hint of the type.  The first column is sparse,
     * and only the last rows have the second.
     */
    void write(Writer writer, TableName table, PrintStream out) throws IOException {
        Kind key = key();
        boolean isFlink = random.nextInt(5) == 0;
        List<Kind> columns = new ArrayList<>();
        List<String> names = new ArrayList<>();
        StringBuilder text = new StringBuilder("id/" + key.name + "/" + key.types);
        for (int c = 0; c < COLUMNS; c++) {
            Kind kind = column();
            columns.add(kind);
            names.add((random.nextBoolean() ? kind.name : "c") + c);
            text.append("\t" + names.get(c) + "/" + kind.name + "/" + kind.types);
        }
        List<OtherWriters.Column> otherColumns = new ArrayList<>();
        for (int c = 0; c < OTHER_COLUMNS; c++) {
            otherColumns.add(others.column());
            text.append("\tother" + c + "/" + otherColumns.get(c).kind + "/other");
        }
        for (int i = 0; i < rows; i++) {
            Object id = key.values.apply(i);
            writer.put(table, bytes(id), bytes("cf"), bytes("label"), HConstants.LATEST_TIMESTAMP, bytes("r" + i));
            text.append("\nr" + i + "\t" + shown(id));
            for (int c = 0; c < COLUMNS; c++) {
                Object value = columns.get(c).values.apply(i);
                boolean isAbsent = c == 0 ? i % 10 != 0 : c == 1 && i < rows - 30;
                boolean isEmpty = isFlink && value instanceof Number && random.nextInt(4) == 0;
                if (!isAbsent) {
                    writer.put(table, bytes(id), bytes(c == 1 ? "late" : "cf"), bytes(names.get(c)),
                        HConstants.LATEST_TIMESTAMP, bytes(isEmpty ? "" : value));
                }
                text.append('\t').append(isAbsent || isEmpty ? "\\N" : shown(value));
            }
            for (int c = 0; c < OTHER_COLUMNS; c++) {
                Number value = otherColumns.get(c).values.get();
                boolean isAbsent = c == 0 && i % 10 != 0;
                if (!isAbsent) {
                    writer.put(table, bytes(id), bytes("cf"), bytes("other" + c), HConstants.LATEST_TIMESTAMP,
                        otherColumns.get(c).encoder.apply(value));
                }
                text.append('\t').append(isAbsent ? "\\N" : value);
            }
        }
        writer.flush();
        out.println(text);
    }
}
