"""The scenario `scorecard`: the loads of ordinary applications on Rackspan and on stock Kafka."""
