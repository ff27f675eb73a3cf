require "test_helper"
require "gstorm/minitest"

# With PARALLEL_WORKERS, Rails gives each worker a database of its own.
class OrdersTopologyTest < ActiveSupport::TestCase
  include Gstorm::Testing::Assertions
  self.use_transactional_tests = false
  parallelize workers: 1

  test "the bolt writes to the database of the test" do
    start_topology(OrdersTopology).send_to(:numbers, [7, 0])

    assert_equal [7], Order.pluck(:id)
  end
end
