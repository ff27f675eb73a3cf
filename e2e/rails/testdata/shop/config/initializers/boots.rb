File.write(Rails.root.join("boots"), "#{Process.pid}\n", mode: "a")
raise KeyError, "no payment provider is set" if ENV["SHOP_BROKEN"]
