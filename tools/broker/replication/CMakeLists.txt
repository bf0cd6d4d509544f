target_sources(oncelog_broker PRIVATE
)
