import java.io.BufferedOutputStream;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Date;
import java.sql.Time;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import org.apache.phoenix.schema.ColumnValueEncoder;
import org.apache.phoenix.schema.PTable.ImmutableStorageScheme;
import org.apache.phoenix.schema.SaltingUtil;
import org.apache.phoenix.schema.SortOrder;
import org.apache.phoenix.schema.types.PArrayDataType;
import org.apache.phoenix.schema.types.PDataType;
import org.apache.phoenix.schema.types.PhoenixArray;

/**
 * Prints random values with the bytes that Phoenix's own classes encode them as, COUNT of each type and sort order.
 * Lines are as in regionclient/tests/vectors/encodings.tsv (family, type, order, input, hex), and
 * regionclient/tests/phoenix_check.c reads them.  If Phoenix reads back another value than was written (a rounded
 * decimal), that value is appended.
 *
 * Needs Phoenix's jars, and so is no part of tools/java:
 * java -cp 'JARS/*' tools/phoenix/Values.java COUNT SEED
 */
final class Values {
    private static final String[] SCALARS = {
        "TINYINT", "SMALLINT", "INTEGER", "BIGINT", "UNSIGNED_TINYINT", "UNSIGNED_SMALLINT",
        "UNSIGNED_INT", "UNSIGNED_LONG", "FLOAT", "DOUBLE", "UNSIGNED_FLOAT", "UNSIGNED_DOUBLE",
        "DECIMAL", "BOOLEAN", "DATE", "TIME", "TIMESTAMP", "UNSIGNED_DATE", "UNSIGNED_TIME",
        "UNSIGNED_TIMESTAMP", "VARCHAR", "CHAR", "BINARY", "VARBINARY",
    };
    /**
     * Characters of random strings.  Comma and tab are left out, and so are enough letters to rule out "null" and
     * "absent".
     */
    private static final String LETTERS = "acdefghijkmopqrvwxyzACXYZ0123456789 .;:-_'\"\\/{}\u00e9\u00df\u0416\u5b57";
    private static final String NULL = "null";
    private static final String ABSENT = "absent";
    /** Number of decimal digits that Phoenix keeps; further digits are rounded. */
    private static final int DIGITS = 38;
    /** A nonzero decimal's magnitude is below 10^MAX_POINT, and at least 10^-MAX_POINT. */
    private static final int MAX_POINT = 126;
    private static final int MAX_STRING_LENGTH = 12;

    private final Random random;
    private final PrintStream out;

    private Values(Random random, PrintStream out) {
        this.random = random;
        this.out = out;
    }

    public static void main(String[] args) throws Exception {
        int count = Integer.parseInt(args[0]);
        try (PrintStream out = new PrintStream(new BufferedOutputStream(System.out, 1 << 16), false, "UTF-8")) {
            Values values = new Values(new Random(Long.parseLong(args[1])), out);
            for (String name : SCALARS) {
                for (SortOrder order : SortOrder.values()) {
                    values.scalars(name, order, count);
                }
            }
            for (String name : SCALARS) {
                for (SortOrder order : SortOrder.values()) {
                    if (!isBroken(name, order)) {
                        values.arrays(name, order, count);
                    }
                }
            }
            values.rows(count);
            values.salts(count);
        }
    }

    /**
     * Returns whether arrays of this element type cannot be tested.  SQL has no arrays of VARBINARY.  For a
     * descending BOOLEAN array, Phoenix complements the bytes of its own constants, so that each array comes out
     * differently.
     */
    private static boolean isBroken(String element, SortOrder order) {
        return element.equals("VARBINARY") || (element.equals("BOOLEAN") && order == SortOrder.DESC);
    }

    private void print(String family, String type, String order, String input, byte[] bytes, String read) {
        StringBuilder line = new StringBuilder(family).append('\t').append(type).append('\t')
            .append(order).append('\t').append(input).append('\t');
        hex(line, bytes);
        if (!read.equals(input)) {
            line.append('\t').append(read);
        }
        out.append(line).append('\n');
    }

    private static String orderName(SortOrder order) {
        return order == SortOrder.ASC ? "asc" : "desc";
    }

    // ---- scalars ----

    private void scalars(String name, SortOrder order, int count) {
        PDataType<?> type = PDataType.fromSqlTypeName(name);
        for (int i = 0; i < count; i++) {
            int width = 1 + random.nextInt(MAX_STRING_LENGTH);
            Object value = value(name, width);
            byte[] bytes = type.toBytes(value, order);
            if (name.equals("CHAR") || name.equals("BINARY")) {
                bytes = type.pad(bytes, width, order);
            }
            String input = text(value);
            // Only decimals are read back: Phoenix would return a fixed-width type with its padding.
            String read = name.equals("DECIMAL") ? text(type.toObject(bytes, order)) : input;
            print("phoenix", withWidth(name, width), orderName(order), input, bytes, read);
        }
    }

    private static String withWidth(String name, int width) {
        return name.equals("CHAR") || name.equals("BINARY") ? name + "(" + width + ")" : name;
    }

    /** Returns a random integer of any magnitude; one in sixteen is at an end of the range. */
    private long integer(long max, boolean signed) {
        int bits = Long.SIZE - Long.numberOfLeadingZeros(max);
        long value = (random.nextLong() >>> (Long.SIZE - bits)) >>> random.nextInt(bits);
        if (random.nextInt(16) == 0) {
            value = max - random.nextInt(3);
        }
        return signed && random.nextBoolean() ? ~value : value;
    }

    private Object value(String name, int width) {
        switch (name) {
            case "TINYINT": return (byte) integer(Byte.MAX_VALUE, true);
            case "SMALLINT": return (short) integer(Short.MAX_VALUE, true);
            case "INTEGER": return (int) integer(Integer.MAX_VALUE, true);
            case "BIGINT": return integer(Long.MAX_VALUE, true);
            case "UNSIGNED_TINYINT": return (byte) integer(Byte.MAX_VALUE, false);
            case "UNSIGNED_SMALLINT": return (short) integer(Short.MAX_VALUE, false);
            case "UNSIGNED_INT": return (int) integer(Integer.MAX_VALUE, false);
            case "UNSIGNED_LONG": return integer(Long.MAX_VALUE, false);
            case "FLOAT": return (float) real(true, true);
            case "DOUBLE": return real(false, true);
            case "UNSIGNED_FLOAT": return (float) real(true, false);
            case "UNSIGNED_DOUBLE": return real(false, false);
            case "DECIMAL": return decimal();
            case "BOOLEAN": return random.nextBoolean();
            case "DATE": return new Date(integer(Long.MAX_VALUE, true));
            case "TIME": return new Time(integer(Long.MAX_VALUE, true));
            case "TIMESTAMP": return timestamp(true);
            case "UNSIGNED_DATE": return new Date(integer(Long.MAX_VALUE, false));
            case "UNSIGNED_TIME": return new Time(integer(Long.MAX_VALUE, false));
            case "UNSIGNED_TIMESTAMP": return timestamp(false);
            case "VARCHAR": return string(1 + random.nextInt(MAX_STRING_LENGTH), LETTERS.length());
            // CHAR allows only single-byte characters.
            case "CHAR": return string(1 + random.nextInt(width), LETTERS.indexOf('\u00e9')).replace(' ', '+');
            default:
                byte[] bytes = new byte[1 + random.nextInt(width)];
                random.nextBytes(bytes);
                return bytes;
        }
    }

    /** Returns a float with random bits or, half of the time, with few digits.  An unsigned zero has no sign. */
    private double real(boolean narrow, boolean signed) {
        double[] special = {0.0, -0.0, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY, Double.NaN,
            narrow ? Float.MAX_VALUE : Double.MAX_VALUE, narrow ? Float.MIN_VALUE : Double.MIN_VALUE};
        double value;
        if (random.nextInt(16) == 0) {
            value = special[random.nextInt(special.length)];
        } else if (random.nextBoolean()) {
            value = (double) (float) (random.nextInt(2_000_001) - 1_000_000) / 64;
        } else {
            value = narrow ? Float.intBitsToFloat(random.nextInt()) : Double.longBitsToDouble(random.nextLong());
        }
        // Java writes only the canonical NaN.
        return value != value ? Double.NaN : signed ? value : Math.abs(value);
    }

    /** Returns a random decimal of up to 45 digits, with the decimal point anywhere in Phoenix's range. */
    private BigDecimal decimal() {
        int digits = 1 + random.nextInt(random.nextInt(8) == 0 ? 45 : DIGITS);
        StringBuilder unscaled = new StringBuilder();
        unscaled.append((char) ('1' + random.nextInt(9)));
        // A run of nines makes rounding carry through all digits.
        boolean nines = random.nextInt(8) == 0;
        for (int i = 1; i < digits; i++) {
            unscaled.append(nines ? '9' : (char) ('0' + random.nextInt(10)));
        }
        if (random.nextInt(64) == 0) {
            return BigDecimal.ZERO;
        }
        // The value is 0.digits * 10 ^ point.  Rounding may add a digit before the point.
        int range = random.nextInt(4) == 0 ? MAX_POINT : 20;
        int point = random.nextInt(2 * range) - range + (digits > DIGITS ? 0 : 1);
        point = Math.max(point, 1 - MAX_POINT);
        BigDecimal value = new BigDecimal(new BigInteger(unscaled.toString()), digits - point);
        return random.nextBoolean() ? value.negate() : value;
    }

    /** Returns a random time within the range of milliseconds that a Timestamp can represent. */
    private Timestamp timestamp(boolean signed) {
        Timestamp time = new Timestamp(integer(Long.MAX_VALUE / 2000, signed));
        time.setNanos(time.getNanos() + random.nextInt(1_000_000));
        return time;
    }

    private String string(int length, int letters) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < length; i++) {
            text.append(LETTERS.charAt(random.nextInt(letters)));
        }
        return text.toString();
    }

    private static String text(Object value) {
        if (value instanceof byte[]) {
            StringBuilder hex = new StringBuilder("x");
            hex(hex, (byte[]) value);
            return hex.toString();
        }
        if (value instanceof BigDecimal) {
            BigDecimal number = (BigDecimal) value;
            return number.signum() == 0 ? "0" : number.stripTrailingZeros().toPlainString();
        }
        if (value instanceof Timestamp) {
            Timestamp time = (Timestamp) value;
            return time.getTime() + "ms+" + time.getNanos() % 1_000_000 + "ns";
        }
        if (value instanceof java.util.Date) {
            return ((java.util.Date) value).getTime() + "ms";
        }
        return String.valueOf(value);
    }

    private static void hex(StringBuilder out, byte[] bytes) {
        for (byte b : bytes) {
            out.append(Character.forDigit(b >> 4 & 15, 16)).append(Character.forDigit(b & 15, 16));
        }
    }

    // ---- arrays, rows, salts ----

    /**
     * Prints random arrays.  Most have few elements; one in 500 has hundreds, with long runs of NULL or long
     * elements.
     */
    private void arrays(String name, SortOrder order, int count) {
        PDataType<?> element = PDataType.fromSqlTypeName(name);
        PArrayDataType<?> type =
            (PArrayDataType<?>) PDataType.fromTypeId(element.getSqlType() + PDataType.ARRAY_TYPE_BASE);
        for (int i = 0; i < count; i++) {
            boolean large = random.nextInt(500) == 0;
            int n = 1 + random.nextInt(large ? 1200 : 6);
            int nulls = element.isFixedWidth() ? 0 : large ? 99 : random.nextInt(60);
            int width = 1 + random.nextInt(MAX_STRING_LENGTH);
            Object[] values = new Object[n];
            StringJoiner input = new StringJoiner(",", "[", "]");
            for (int j = 0; j < n; j++) {
                if (random.nextInt(100) >= nulls) {
                    values[j] = element(name, width, large);
                }
                input.add(values[j] == null ? NULL : text(values[j]));
            }
            PhoenixArray array = PArrayDataType.instantiatePhoenixArray(element, values);
            if (name.equals("CHAR") || name.equals("BINARY")) {
                array = new PhoenixArray(array, width);
            }
            byte[] bytes = type.toBytes(array, element, order);
            print("phoenix", withWidth(name, width) + " ARRAY", orderName(order), input.toString(), bytes,
                input.toString());
        }
    }

    private Object element(String name, int width, boolean large) {
        if (name.equals("VARCHAR") && large && random.nextInt(4) == 0) {
            return string(random.nextInt(9000) + 1, LETTERS.length());
        }
        Object value = value(name, width);
        // Phoenix writes larger decimals in arrays but reads them as NULL.  The scalars cover rounding.
        if (value instanceof BigDecimal && (((BigDecimal) value).precision() > DIGITS
            || ((BigDecimal) value).abs().compareTo(BigDecimal.ONE.scaleByPowerOfTen(MAX_POINT - 2)) >= 0)) {
            return BigDecimal.TEN;
        }
        return value;
    }

    /** Prints random cells of an immutable table's family, as Phoenix's UPSERT builds them. */
    private void rows(int count) {
        for (int i = 0; i < count; i++) {
            boolean large = random.nextInt(500) == 0;
            int n = 1 + random.nextInt(large ? 300 : 8);
            ColumnValueEncoder encoder = ImmutableStorageScheme.SINGLE_CELL_ARRAY_WITH_OFFSETS.getEncoder(n + 1);
            StringJoiner input = new StringJoiner(",", "[", "]");
            encoder.appendValue(new byte[] {'x'}, 0, 1);
            for (int j = 0; j < n; j++) {
                String value = string(random.nextInt(large ? 400 : MAX_STRING_LENGTH) + 1, LETTERS.length());
                switch (random.nextInt(4)) {
                    case 0:
                        encoder.appendAbsentValue();
                        input.add(ABSENT);
                        break;
                    case 1:
                        encoder.appendValue(new byte[0], 0, 0);
                        input.add(NULL);
                        break;
                    default:
                        byte[] bytes = value.getBytes(java.nio.charset.StandardCharsets.UTF_8);
                        encoder.appendValue(bytes, 0, bytes.length);
                        input.add(value);
                }
            }
            print("phoenix", "ROW", "asc", input.toString(), encoder.encode(), input.toString());
        }
    }

    private void salts(int count) {
        for (int i = 0; i < count; i++) {
            int buckets = 1 + random.nextInt(SaltingUtil.MAX_BUCKET_NUM);
            String key = string(random.nextInt(40), LETTERS.length());
            byte[] bytes = key.getBytes(java.nio.charset.StandardCharsets.UTF_8);
            byte salt = SaltingUtil.getSaltingByte(bytes, 0, bytes.length, buckets);
            print("salt", "SALT_BUCKETS=" + buckets, "-", key, new byte[] {salt}, key);
        }
    }
}
