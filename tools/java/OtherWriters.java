import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.hadoop.hbase.util.Bytes;

/** Random columns of numbers in the bytes of Phoenix, Protobuf, Avro and little-endian machines. */
final class OtherWriters {
    static final class Column {
        final String kind;
        final Supplier<Number> values;
        final Function<Number, byte[]> encoder;

        Column(String kind, Supplier<Number> values, Function<Number, byte[]> encoder) {
            this.kind = kind;
            this.values = values;
            this.encoder = encoder;
        }
    }

    private final Random random;

    OtherWriters(Random random) {
        this.random = random;
    }

    private static byte[] littleEndian(long bits, int width) {
        byte[] bytes = new byte[width];
        for (int i = 0; i < width; i++) {
            bytes[i] = (byte) (bits >> 8 * i);
        }
        return bytes;
    }

    private static byte[] bigEndian(long bits, int width) {
        return Bytes.tail(Bytes.toBytes(bits), width);
    }

    private static long floatBits(Number value, int width) {
        return width == 4 ? Float.floatToIntBits(value.floatValue()) : Double.doubleToLongBits(value.doubleValue());
    }

    private static byte[] phoenixInteger(Number value, int width) {
        return bigEndian(value.longValue() ^ 1L << 8 * width - 1, width);
    }

    private static byte[] phoenixFloat(Number value, int width) {
        long bits = floatBits(value, width);
        return bigEndian((bits < 0 ? ~bits : bits ^ 1L << 8 * width - 1) + 1, width);
    }

    /** An exponent and digits in base 100, for a number from 1 or to -1 with two decimal places. */
    private static byte[] phoenixDecimal(Number value) {
        String digits = ((BigDecimal) value).unscaledValue().abs().toString();
        boolean isNegative = value.doubleValue() < 0;
        int exponent = 0xC0 + (digits.length() - 1) / 2;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(isNegative ? ~exponent : exponent);
        for (String pair : ("0".substring(1 - digits.length() % 2) + digits).replaceAll("(00)+$", "")
                .split("(?<=\\G..)")) {
            out.write(isNegative ? 101 - Integer.parseInt(pair) : Integer.parseInt(pair) + 1);
        }
        if (isNegative) {
            out.write(102);
        }
        return out.toByteArray();
    }

    private static byte[] varints(long... numbers) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (long number : numbers) {
            for (; number >= 0x80; number >>= 7) {
                out.write((int) number | 0x80);
            }
            out.write((int) number);
        }
        return out.toByteArray();
    }

    /** Returns a number whose varint has exactly so many bytes. */
    private long withVarintOf(int length) {
        long least = length == 1 ? 0 : 1L << 7 * (length - 1);
        return least + (long) (random.nextDouble() * ((1L << 7 * length) - least));
    }

    Column column() {
        int width = 2 << random.nextInt(3);
        int floatWidth = 4 << random.nextInt(2);
        int size = (int) Math.pow(10, 1 + random.nextInt(width == 2 ? 4 : 8));
        int below = new int[] {0, 0, size / 2, size}[random.nextInt(4)];
        int range = (int) Math.pow(10, 1 + random.nextInt(4));
        int tag = 1 + random.nextInt(width == 2 ? 15 : 31) << 3;
        int branch = 2 * random.nextInt(3);
        long cents = (long) Math.pow(100, floatWidth - 2) * (random.nextBoolean() ? 1 : -1);
        Supplier<Number> integers = () -> random.nextInt(size) - below;
        Supplier<Number> seconds = () -> 1700000000 + random.nextInt(size);
        // Phoenix's negative floats with all digits, or all from -2 to -1, have the bytes of Java's positive ones.
        Supplier<Number> floats = Arrays.<Supplier<Number>>asList(
            () -> random.nextDouble() * range, () -> random.nextGaussian() * range, () -> random.nextInt(range) + 0.5,
            () -> random.nextInt(range * 10) / 100.0, () -> -1 - random.nextInt(range * 100) / 100.0)
            .get(random.nextInt(5));
        Column[] columns = {
            new Column("phoenix_integer", integers, v -> phoenixInteger(v, width)),
            new Column("phoenix_seconds", seconds, v -> phoenixInteger(v, floatWidth)),
            new Column("phoenix_date", () -> seconds.get().longValue() * 1000, v -> phoenixInteger(v, 8)),
            new Column("phoenix_float", floats, v -> phoenixFloat(v, floatWidth)),
            new Column("phoenix_decimal",
                () -> BigDecimal.valueOf((long) (cents * (1 + 98 * random.nextDouble())) | 1, 2),
                OtherWriters::phoenixDecimal),
            new Column("protobuf_varint", () -> withVarintOf(width - varints(tag).length),
                v -> varints(tag, v.longValue())),
            new Column("protobuf_pair", () -> withVarintOf(1), v -> varints(tag & 0x78 | 8, v.longValue(), 0x78, 1)),
            new Column("protobuf_float", floats,
                v -> Bytes.add(varints(tag & 0x78 | 8, 300, 0x7D), littleEndian(floatBits(v, 4), 4))),
            new Column("avro_varint", () -> withVarintOf(width) / 2, v -> varints(2 * v.longValue())),
            new Column("avro_union", () -> withVarintOf(width - 1) / 2, v -> varints(branch, 2 * v.longValue())),
            new Column("little_integer", integers, v -> littleEndian(v.longValue(), width)),
            new Column("little_seconds", seconds, v -> littleEndian(v.longValue(), floatWidth)),
            new Column("little_float", floats, v -> littleEndian(floatBits(v, floatWidth), floatWidth)),
        };
        return columns[random.nextInt(columns.length)];
    }
}
