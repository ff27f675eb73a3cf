# Writes the secret that it gets in each way into the file told, in the folder of the first argument.
require "gstorm"

class Ticks < Gstorm::Spout
  output_fields :n
  on_send do
    sleep 0.1
    [1]
  end
end

class Tells < Gstorm::Bolt
  on_init do
    path = config["db.file"]
    File.write(File.join(ARGV[0], "told"), <<~TEXT)
      #{config["db.password"]}
      #{ENV["DATABASE"]}
      #{File.read(path)}
      #{(File.stat(path).mode & 0o777).to_s(8)}
    TEXT
  end
  on_receive(emit: false) { |_| nil }
end

class Secrets < Gstorm::Topology
  spout Ticks
  bolt(Tells) { from Ticks }
  configure do
    set "db.password", "$secret:DATABASE"
    set "db.file", "$secretfile:DATABASE"
    set "topology.environment", {"DATABASE" => "$secret:DATABASE"}
  end
end
