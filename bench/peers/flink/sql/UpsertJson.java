package bench;

import java.util.List;
import java.util.Set;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.formats.json.JsonFormatFactory;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.utils.JoinedRowData;
import org.apache.flink.table.factories.DynamicTableFactory;
import org.apache.flink.table.factories.SerializationFormatFactory;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.utils.DataTypeUtils;

/**
 * The format upsert-json: Flink's JSON with the field operation, as gstorm writes changes. Flink's own formats for changes write
 * two rows for each update, which would be twice gstorm's work.
 */
public class UpsertJson implements SerializationFormatFactory {
  @Override
  public String factoryIdentifier() {
    return "upsert-json";
  }

  @Override
  public Set<ConfigOption<?>> requiredOptions() {
    return Set.of();
  }

  @Override
  public Set<ConfigOption<?>> optionalOptions() {
    return Set.of();
  }

  @Override
  public EncodingFormat<SerializationSchema<RowData>> createEncodingFormat(DynamicTableFactory.Context factory, ReadableConfig options) {
    EncodingFormat<SerializationSchema<RowData>> json = new JsonFormatFactory().createEncodingFormat(factory, options);
    return new EncodingFormat<>() {
      @Override
      public ChangelogMode getChangelogMode() {
        return ChangelogMode.upsert();
      }

      @Override
      public SerializationSchema<RowData> createRuntimeEncoder(DynamicTableSink.Context context, DataType row) {
        DataType change = DataTypeUtils.appendRowFields(row, List.of(DataTypes.FIELD("operation", DataTypes.STRING())));
        return new Encoder(json.createRuntimeEncoder(context, change));
      }
    };
  }

  private record Encoder(SerializationSchema<RowData> json) implements SerializationSchema<RowData> {
    private static final RowData INSERT = operation("insert");
    private static final RowData UPDATE = operation("update");
    private static final RowData DELETE = operation("delete");

    private static RowData operation(String name) {
      return GenericRowData.of(StringData.fromString(name));
    }

    @Override
    public void open(InitializationContext context) throws Exception {
      json.open(context);
    }

    @Override
    public byte[] serialize(RowData row) {
      RowData operation = switch (row.getRowKind()) {
        case INSERT -> INSERT;
        case UPDATE_AFTER -> UPDATE;
        default -> DELETE;
      };
      return json.serialize(new JoinedRowData(row, operation));
    }
  }
}
